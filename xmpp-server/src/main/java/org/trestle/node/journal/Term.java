package org.trestle.node.journal;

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
 * @param parting why the previous leader stepped down, if it reported a reason
 */
record Term(
        long term,
        String leader,
        String name,
        Instant at,
        @Nullable String before,
        @Nullable Duration gap,
        @Nullable Reason parting)
        implements Entry {
    static final String KIND = "term";

    /**
     * A node that observed the election later than this was partitioned or paused, so the gap that it reports is only
     * its own outage.
     */
    private static final Duration LATE = Duration.ofSeconds(1);

    @Override
    public String key() {
        return KIND + " " + term + " " + leader; // A node that starts a new cluster counts terms from one again.
    }

    @Override
    public Entry and(Entry entry) {
        Term other = (Term) entry;
        boolean otherwise = better(other);
        Term best = otherwise ? other : this;
        Term rest = otherwise ? this : other;
        return new Term(
                term,
                leader,
                name.isEmpty() ? other.name : name,
                at.isBefore(other.at) ? at : other.at,
                best.before == null ? rest.before : best.before,
                best.gap == null ? rest.gap : best.gap,
                parting == null ? other.parting : parting);
    }

    /**
     * Returns whether {@code other} has the more accurate gap. Among prompt observers the longest gap wins, because the
     * leader that stepped down observed the gap from its first moment.
     */
    private boolean better(Term other) {
        if (gap == null || other.gap == null) {
            return gap == null;
        }
        if (Duration.between(at, other.at).abs().compareTo(LATE) > 0) {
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
                Entry.text(before),
                Entry.text(gap),
                parting == null ? "" : parting.word());
    }

    static Term of(List<String> row) {
        return new Term(
                Long.parseLong(row.get(1)),
                row.get(2),
                row.get(3),
                Instant.parse(row.get(4)),
                Entry.name(row.get(5)),
                Entry.millis(row.get(6)),
                Reason.read(row.get(7)));
    }
}
