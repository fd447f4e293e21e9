package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeDownReason;

/**
 * A journal entry for one epoch of a node, that is, one uninterrupted period during which the node served clients.
 *
 * @param node the node's ID
 * @param epoch the number of the epoch, which is the same on all nodes
 * @param from the start time; null if none of the remaining nodes observed it
 * @param to the end time; null while the epoch continues
 * @param reason why the epoch ended; null while it continues
 */
record NodeUptimeJournalEntry(
        String node,
        String name,
        long epoch,
        @Nullable Instant from,
        @Nullable Instant to,
        @Nullable NodeDownReason reason)
        implements JournalEntry {
    static final String KIND = "run";

    /**
     * Two reports that a node went down describe the same event if they are at most this far apart. A later report
     * describes a different event, such as the removal of the dead node from the cluster.
     */
    private static final Duration SAME_EVENT_WINDOW = Duration.ofMinutes(1);

    @Override
    public String key() {
        return KIND + " " + node + " " + epoch;
    }

    @Override
    public Instant at() {
        return from != null ? from : to != null ? to : Instant.EPOCH;
    }

    @Override
    public JournalEntry merge(JournalEntry entry) {
        NodeUptimeJournalEntry other = (NodeUptimeJournalEntry) entry;
        NodeUptimeJournalEntry end = end(other);
        Instant first = Stream.of(this, other)
                .flatMap(run -> Stream.ofNullable(run.from))
                .min(Instant::compareTo)
                .orElse(null);
        return new NodeUptimeJournalEntry(node, name.isEmpty() ? other.name : name, epoch, first, end.to, end.reason);
    }

    private NodeUptimeJournalEntry end(NodeUptimeJournalEntry other) {
        if (to == null || reason == null || other.to == null || other.reason == null) {
            return to == null ? other : this;
        }
        if (Duration.between(to, other.to).abs().compareTo(SAME_EVENT_WINDOW) > 0) {
            return to.isBefore(other.to) ? this : other;
        }
        if (reason != other.reason) {
            return reason.compareTo(other.reason) < 0 ? this : other;
        }
        if (reason == NodeDownReason.DISK_FULL) {
            // The node repeats this report each time that it fails to start.
            return to.isBefore(other.to) ? this : other;
        }
        // Prefer the entry with the later end time, because it comes from the node that was last in contact with the
        // node that went down.
        return to.isAfter(other.to) ? this : other;
    }

    @Override
    public List<String> row() {
        return List.of(
                KIND,
                node,
                name,
                Long.toString(epoch),
                JournalEntry.text(from),
                JournalEntry.text(to),
                reason == null ? "" : StepDownOrOutageReason.of(reason).id());
    }

    static NodeUptimeJournalEntry of(List<String> row) {
        Instant to = JournalEntry.moment(row.get(5));
        return new NodeUptimeJournalEntry(
                row.get(1),
                row.get(2),
                Long.parseLong(row.get(3)),
                JournalEntry.moment(row.get(4)),
                to,
                to == null ? null : StepDownOrOutageReason.ending(row.get(6)));
    }
}
