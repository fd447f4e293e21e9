package org.trestle.operations.bridges;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.handover.Handover;
import org.trestle.xmpp.handover.HandoverCensus;
import org.trestle.xmpp.handover.HandoverOutcome;
import org.trestle.xmpp.handover.HandoverReport;

/** Checks a planned handover beforehand, and completes {@code xmpp callbridge switch} and {@code drain --move} with its result. */
record HandoverConfirmation(HandoverCensus census) {
    private static final Duration TIMEOUT = Handover.TIMEOUT.plusSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration PROGRESS_DELAY = Duration.ofSeconds(3);

    /** A join or a departure that is in flight looks like a loss for up to this long. */
    private static final Duration IN_FLIGHT_TIME = Duration.ofSeconds(1);

    private static final int MAX_NAMED_CALLS = 3;

    /** Describes the participants that a handover would remove, or returns null if none is known. */
    @Nullable
    String foreseeableLosses() throws ConsoleException {
        census.update();
        Map<HandoverCensus.Participant, HandoverOutcome> lasting = census.obstacles();
        if (!lasting.isEmpty()) {
            pause(IN_FLIGHT_TIME);
            census.update();
            lasting.entrySet().retainAll(census.obstacles().entrySet());
        }
        if (lasting.isEmpty()) {
            return null;
        }
        List<String> calls = lasting.keySet().stream()
                .map(each -> TerminalEscaper.of(each.call().toString()))
                .distinct()
                .sorted()
                .toList();
        Map<HandoverOutcome, Integer> counts = new EnumMap<>(HandoverOutcome.class);
        lasting.values().forEach(each -> counts.merge(each, 1, Integer::sum));
        return "participants of " + calls.stream().limit(MAX_NAMED_CALLS).collect(Collectors.joining(", "))
                + (calls.size() > MAX_NAMED_CALLS ? " and further calls: " : ": ")
                + counts.entrySet().stream()
                        .map(each -> each.getValue() + " (" + each.getKey().reason() + ")")
                        .collect(Collectors.joining(", "));
    }

    /**
     * Waits until every participant has an outcome, and fails unless all were taken back.
     *
     * @param done says what the command has achieved in any case
     */
    HandoverReport await(ConsoleRequest request, String done, String remedy) throws ConsoleException {
        long start = System.nanoTime();
        HandoverReport report = census.update();
        for (int polls = 0; report.waiting() > 0 && System.nanoTime() - start < TIMEOUT.toNanos(); polls++) {
            if (polls == PROGRESS_DELAY.dividedBy(POLL_INTERVAL)) {
                request.progress("waiting for " + report.waiting() + " participants to be taken back");
            }
            pause(POLL_INTERVAL);
            report = census.update();
        }
        if (!report.hasTakenAllBack()) {
            pause(IN_FLIGHT_TIME);
            report = census.update();
        }
        if (!report.hasTakenAllBack()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    done + ", but not everybody is still in a call; " + report.summary()
                            + "; the removed users must join again; " + remedy);
        }
        return report;
    }

    private static void pause(Duration time) throws ConsoleException {
        Await.withoutTimeout(
                new CompletableFuture<Boolean>().completeOnTimeout(true, time.toMillis(), TimeUnit.MILLISECONDS));
    }
}
