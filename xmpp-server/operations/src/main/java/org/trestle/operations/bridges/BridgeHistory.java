package org.trestle.operations.bridges;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.bridges.BridgeStatus.Failover;
import org.trestle.operations.diagnostics.journal.BridgeFailoverJournalEntry;
import org.trestle.operations.diagnostics.journal.BridgeJournal;
import org.trestle.operations.diagnostics.journal.EndedCalls;
import org.trestle.xmpp.component.Disconnect;

/**
 * What has lately happened to a call bridge, for its status.
 *
 * @param failovers the latest changes of its instance or node, newest first
 * @param endedCalls newest first
 * @param silent the nodes that did not answer, so that the ended calls of their users may be missing
 */
record BridgeHistory(
        List<Failover> failovers,
        List<EndedCalls> endedCalls,
        @Nullable Disconnect lastDisconnect,
        List<String> silent) {
    static final int MAX_ENTRIES = 5;

    /** A node and the journal date the end of the same connection within this time. */
    private static final Duration SAME_DISCONNECT = Duration.ofSeconds(5);

    /**
     * @param ofInstances the changes of its instance
     * @param measured the latest end of a connection that a running node remembers
     */
    static BridgeHistory of(
            String address, List<Failover> ofInstances, @Nullable Disconnect measured, BridgeJournal journal) {
        Stream<Failover> ofNodes = journal.failovers(address).stream()
                .limit(MAX_ENTRIES)
                .map(each -> new Failover(
                        second(each.at()), each.isOfSpareConnection() ? "spare" : "node", each.from(), each.to()));
        return new BridgeHistory(
                Stream.concat(ofInstances.stream(), ofNodes)
                        .sorted(Comparator.comparing(Failover::at).reversed())
                        .toList(),
                latestEndedCalls(address, journal),
                later(measured, journal.lastDisconnect(address)),
                journal.silent());
    }

    /** A pool receives on several nodes at once, so only its instances fail over. */
    static BridgeHistory ofPool(
            String address, List<Failover> ofInstances, @Nullable Disconnect measured, BridgeJournal journal) {
        return new BridgeHistory(ofInstances, latestEndedCalls(address, journal), measured, journal.silent());
    }

    private static List<EndedCalls> latestEndedCalls(String address, BridgeJournal journal) {
        return journal.endedCalls(address).stream().limit(MAX_ENTRIES).toList();
    }

    /** Only the connection's node knows the exact cause, and forgets it when it stops. */
    private static @Nullable Disconnect later(
            @Nullable Disconnect measured, @Nullable BridgeFailoverJournalEntry recorded) {
        Instant at = recorded == null ? null : recorded.disconnectedAt();
        if (recorded == null
                || at == null
                || (measured != null && measured.at().plus(SAME_DISCONNECT).isAfter(at))) {
            return measured;
        }
        return new Disconnect(at, "it lost its connection to " + recorded.from());
    }

    private static Instant second(Instant at) {
        return at.truncatedTo(ChronoUnit.SECONDS);
    }

    /** Returns the failovers and the ended calls in one list, so that it is never empty after a call has ended. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        Stream.concat(
                        endedCalls.stream().map(each -> Map.entry(each.at(), second(each.at()) + " " + each.details())),
                        failovers.stream().map(each -> Map.entry(each.at(), each.text())))
                .sorted(Map.Entry.<Instant, String>comparingByKey().reversed())
                .forEach(each -> lines.add(each.getValue()));
        if (!silent.isEmpty()) {
            lines.add("calls may have ended on " + String.join(", ", silent) + ", which did not answer");
        }
        return lines;
    }
}
