package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.base.budget.LatencyHistogram;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Counts this node's share of the traffic of one component. Connections and queues keep a reference to it, so that counting a
 * stanza needs no lookup, allocation or lock. Thread-safe.
 */
public final class ComponentTraffic {
    public static final String STANZAS_METER = "xmpp.component.stanzas";
    public static final String RETURNED_METER = "xmpp.component.returned";
    public static final String IQ_DURATION_METER = "xmpp.component.iq.duration";
    public static final String IQS_UNANSWERED_METER = "xmpp.component.iq.unanswered";
    public static final String UNTRACKED_METER = "xmpp.component.untracked";

    private static final long SLOW_NANOS = ComponentProblemCounter.SLOW.toNanos();
    private static final String TO_BRIDGE = "to-bridge";
    private static final String FROM_BRIDGE = "from-bridge";

    private final MeterRegistry registry;
    private final Tags tags;
    private final Counter toBridge;
    private final Counter fromBridge;
    private final Counter unanswered;
    private final Counter untracked;
    private final Timer durations;
    private final Map<String, Counter> returnedToSenders = new ConcurrentHashMap<>();
    private final Map<String, Counter> returnedToBridge = new ConcurrentHashMap<>();
    private final RecentResponseTimes recent = new RecentResponseTimes();
    private final ComponentProblemCounter problems = new ComponentProblemCounter();

    /** @param usualCauses these causes get their counters at once, because a rate misses the first value of a new one */
    public ComponentTraffic(String domain, List<String> usualCauses, MeterRegistry registry) {
        this.registry = registry;
        tags = Tags.of("bridge", domain);
        toBridge = registry.counter(STANZAS_METER, tags.and("direction", TO_BRIDGE));
        fromBridge = registry.counter(STANZAS_METER, tags.and("direction", FROM_BRIDGE));
        unanswered = registry.counter(IQS_UNANSWERED_METER, tags);
        untracked = registry.counter(UNTRACKED_METER, tags);
        durations = LatencyHistogram.timer(IQ_DURATION_METER, tags, registry);
        usualCauses.forEach(cause -> returned(false, cause));
    }

    /** Counts a stanza that has been written to a connection of the component. */
    public void onWritten() {
        toBridge.increment();
    }

    /** Counts a stanza that a connection of the component has sent. */
    public void onReceived() {
        fromBridge.increment();
    }

    /** @param cause one of a fixed set of keywords */
    public void onReturned(boolean isFromBridge, String cause) {
        returned(isFromBridge, cause).increment();
        if (!isFromBridge) {
            problems.onReturned(cause);
        }
    }

    /** Counts messages that a failed connection may not have delivered, and whose senders this node no longer knows. */
    public void onUntracked(int messages) {
        untracked.increment(messages);
        problems.onUntracked(messages);
    }

    /** Notes what waits for the component now. */
    public void onBacklog(Backlog backlog) {
        if (backlog.hasAge(ComponentProblemCounter.SLOW)) {
            problems.onBacklog(backlog);
        }
    }

    /**
     * Passes on a summary of the recent problems, at most once a minute. Called about once a second.
     *
     * @param isLast whether the server is closing, so that the summary cannot wait
     */
    public void reportProblems(boolean isLast, BiConsumer<UserEventListener.Kind, String> log) {
        if (isLast) {
            problems.report(log);
        } else {
            problems.tick(log);
        }
    }

    private Counter returned(boolean isFromBridge, String cause) {
        return (isFromBridge ? returnedToBridge : returnedToSenders)
                .computeIfAbsent(
                        cause,
                        first -> registry.counter(
                                RETURNED_METER,
                                tags.and("direction", isFromBridge ? FROM_BRIDGE : TO_BRIDGE, "cause", cause)));
    }

    public void onAnswered(long nanos) {
        durations.record(nanos, TimeUnit.NANOSECONDS);
        recent.onAnswered(TimeUnit.NANOSECONDS.toMillis(nanos));
        if (nanos > SLOW_NANOS) {
            problems.onSlowAnswer(TimeUnit.NANOSECONDS.toMillis(nanos));
        }
    }

    public void onUnanswered() {
        unanswered.increment();
        recent.onUnanswered();
        problems.onUnanswered();
    }

    /** Forgets the oldest minute of the recent response times. */
    public void startMinute() {
        recent.startMinute();
    }

    public TrafficSummary summary() {
        return new TrafficSummary(
                (long) toBridge.count(),
                (long) fromBridge.count(),
                countsOf(returnedToSenders),
                countsOf(returnedToBridge),
                recent.total());
    }

    private static Map<String, Long> countsOf(Map<String, Counter> counters) {
        return counters.entrySet().stream()
                .filter(each -> each.getValue().count() > 0)
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> (long) each.getValue().count()));
    }

    /** Removes the metrics of a component that no longer exists. */
    public void unregister() {
        Stream.of(
                        List.of(toBridge, fromBridge, unanswered, untracked, durations),
                        returnedToSenders.values(),
                        returnedToBridge.values())
                .flatMap(Collection::stream)
                .forEach(registry::remove);
    }
}
