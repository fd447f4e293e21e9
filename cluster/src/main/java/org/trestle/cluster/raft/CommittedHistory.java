package org.trestle.cluster.raft;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which leader wrote which of the committed entries that a node has applied. Raft identifies an entry by its index and
 * term, but machines that are restored from snapshots use both again. The leader's timestamps tell such entries apart.
 *
 * <p>Every span is true on its own, and any of them may be missing. Two histories therefore contradict each other only
 * if Raft's safety has really been broken.
 *
 * @param spans ordered by index, without overlaps
 */
record CommittedHistory(List<Span> spans) {
    /** Older spans are forgotten. An election adds one. */
    static final int MAX_SPANS = 1024;

    static final long UNKNOWN_TIME = 0;

    /**
     * Consecutive committed entries of one term.
     *
     * @param electedAt the timestamp of the term's first entry, or {@link #UNKNOWN_TIME}
     * @param lastAt the timestamp of the entry {@code last}, or {@link #UNKNOWN_TIME}
     */
    record Span(long term, long electedAt, long first, long last, long lastAt) {
        static final int BYTES = 5 * Long.BYTES;

        Span through(long index, long timestamp) {
            return new Span(term, electedAt, first, index, timestamp);
        }

        private boolean contradicts(Span other) {
            return Math.max(first, other.first) <= Math.min(last, other.last)
                    && (term != other.term || areDifferent(electedAt, other.electedAt));
        }

        void write(DataOutput out) throws IOException {
            out.writeLong(term);
            out.writeLong(electedAt);
            out.writeLong(first);
            out.writeLong(last);
            out.writeLong(lastAt);
        }

        static Span read(DataInput in) throws IOException {
            return new Span(in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong());
        }
    }

    CommittedHistory {
        spans = List.copyOf(spans);
    }

    static boolean areDifferent(long timestamp, long other) {
        return timestamp != UNKNOWN_TIME && other != UNKNOWN_TIME && timestamp != other;
    }

    /** Returns the span of the last committed entry, or null if none is known. */
    @Nullable
    Span latest() {
        return spans.isEmpty() ? null : spans.getLast();
    }

    /** Returns the first index at which the two histories are known to differ, or 0 if there is none. */
    long firstDifference(CommittedHistory other) {
        for (int mine = 0, theirs = 0; mine < spans.size() && theirs < other.spans.size(); ) {
            Span own = spans.get(mine);
            Span foreign = other.spans.get(theirs);
            if (own.contradicts(foreign)) {
                return Math.max(own.first, foreign.first);
            }
            if (own.last < foreign.last) {
                mine++;
            } else {
                theirs++;
            }
        }
        return 0;
    }

    void write(DataOutput out) throws IOException {
        out.writeShort(spans.size());
        for (Span span : spans) {
            span.write(out);
        }
    }

    static CommittedHistory read(DataInput in) throws IOException {
        List<Span> spans = new ArrayList<>();
        for (int count = in.readUnsignedShort(); count > 0; count--) {
            spans.add(Span.read(in));
        }
        return new CommittedHistory(spans);
    }
}
