package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The start of a leader's term.
 *
 * @param leader the leader's node ID
 * @param before the name of the previous leader
 * @param gap how long there was no leader
 * @param stepDownReason why the previous leader stepped down, if it reported a reason
 */
record LeaderElectionJournalEntry(
        long term,
        String leader,
        String name,
        Instant at,
        @Nullable String before,
        @Nullable Duration gap,
        @Nullable StepDownOrOutageReason stepDownReason)
        implements JournalEntry {
    static final String KIND = "term";

    /**
     * The delay after which a node's observation of an election counts as late, relative to another node's observation.
     * A late observer was probably partitioned or paused. Its measurement of the time without a leader is ignored,
     * because it reflects that node's own outage.
     */
    private static final Duration LATE_OBSERVATION = Duration.ofSeconds(1);

    @Override
    public String key() {
        // The key includes the leader, because term numbers restart at one when a node starts a new cluster.
        return KIND + " " + term + " " + leader;
    }

    @Override
    public JournalEntry merge(JournalEntry entry) {
        LeaderElectionJournalEntry other = (LeaderElectionJournalEntry) entry;
        boolean otherwise = better(other);
        LeaderElectionJournalEntry best = otherwise ? other : this;
        LeaderElectionJournalEntry rest = otherwise ? this : other;
        return new LeaderElectionJournalEntry(
                term,
                leader,
                name.isEmpty() ? other.name : name,
                at.isBefore(other.at) ? at : other.at,
                best.before == null ? rest.before : best.before,
                best.gap == null ? rest.gap : best.gap,
                stepDownReason == null ? other.stepDownReason : stepDownReason);
    }

    /**
     * Returns whether {@code other} has a more accurate measurement of the time without a leader ({@link #gap}) than
     * this entry.
     *
     * <p>If one node observed the election more than {@link #LATE_OBSERVATION} after the other, the earlier observation
     * wins. Otherwise the longer measurement wins: the previous leader measures from the moment it stepped down,
     * whereas other nodes notice the loss later.
     */
    private boolean better(LeaderElectionJournalEntry other) {
        if (gap == null || other.gap == null) {
            return gap == null;
        }
        if (Duration.between(at, other.at).abs().compareTo(LATE_OBSERVATION) > 0) {
            return other.at.isBefore(at);
        }
        return other.gap.compareTo(gap) > 0;
    }

    @Override
    public List<String> row() {
        return List.of(
                KIND,
                Long.toString(term),
                leader,
                name,
                at.toString(),
                JournalEntry.text(before),
                JournalEntry.text(gap),
                stepDownReason == null ? "" : stepDownReason.id());
    }

    static LeaderElectionJournalEntry of(List<String> row) {
        return new LeaderElectionJournalEntry(
                Long.parseLong(row.get(1)),
                row.get(2),
                row.get(3),
                Instant.parse(row.get(4)),
                JournalEntry.name(row.get(5)),
                JournalEntry.millis(row.get(6)),
                StepDownOrOutageReason.read(row.get(7)));
    }
}
