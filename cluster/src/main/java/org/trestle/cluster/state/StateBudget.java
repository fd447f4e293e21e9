package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateUse;

/**
 * What the state takes, and whether more is admitted. Each member writes into the state how much it bears, and the least
 * counts; so all nodes decide alike, and none is given more than it can load. While a member has said nothing, as one of a
 * version that does not know of this, nothing is refused. What makes the state smaller is always admitted. One writer, any
 * reader.
 */
final class StateBudget {
    /** The members' rows; each holds how many bytes of state the member bears, as text. */
    static final String TABLE = "cluster";

    static final String PREFIX = "memory/";

    /** One account may have this part of the whole, and never less than {@link #PERSONAL}. */
    private static final int ACCOUNTS = 16;

    private static final long PERSONAL = 2L << 20;

    private final Map<Share, AtomicLong> held = new EnumMap<>(Share.class);
    private volatile long limit;

    StateBudget() {
        for (Share share : Share.values()) {
            held.put(share, new AtomicLong());
        }
    }

    /** The least that any of {@code members} bears; 0 when one of them has not said it. */
    void limit(List<MemberRecord> members, SortedRows rows) {
        long least = members.isEmpty() ? 0 : Long.MAX_VALUE;
        for (MemberRecord member : members) {
            least = Math.min(least, bears(rows.get(PREFIX + member.id())));
        }
        limit = least;
    }

    boolean limited() {
        return limit > 0;
    }

    private static long bears(@Nullable Row row) {
        long bytes = 0;
        for (byte digit : row == null ? new byte[0] : row.value()) {
            if (digit < '0' || digit > '9' || bytes > Limits.ROWS_BYTES) {
                return 0; // of a version that says it otherwise: as if it had said nothing
            }
            bytes = bytes * 10 + digit - '0';
        }
        return bytes;
    }

    static byte[] row(long bytes) {
        return Long.toString(bytes).getBytes(StandardCharsets.US_ASCII);
    }

    /** Why {@code share} may not grow by {@code growth} bytes; null when it may. */
    @Nullable
    String refusal(Share share, long growth) {
        if (!limited() || growth <= 0) {
            return null;
        }
        long own = limit / 100 * share.own;
        if (held(share) + growth > own) {
            return full(share.words + " take ", held(share), own, share);
        }
        long all = limit / 100 * share.all;
        return share.all > 0 && total() + growth > all
                ? full("the replicated state takes ", total(), all, share)
                : null;
    }

    /** Why what belongs to one account may not grow to {@code bytes}; null when it may. */
    @Nullable
    String refusal(String account, long bytes) {
        long most = Math.max(PERSONAL, limit / ACCOUNTS);
        return !limited() || bytes <= most
                ? null
                : "what is kept for " + account + " would take more than " + StateUse.mebibytes(most);
    }

    private String full(String what, long bytes, long most, Share share) {
        return what + StateUse.mebibytes(bytes) + " of the " + StateUse.mebibytes(most)
                + " that the node with the least memory has for this; " + share.relief
                + ", or give all nodes more memory (TRESTLE_JAVA_OPTS=-Xmx"
                + StateUse.mebibytes(Memory.heapFor(limit * 2)).replace(" MiB", "m")
                + ") and restart them one by one";
    }

    void add(Share share, long bytes) {
        of(share).lazySet(held(share) + bytes);
    }

    private AtomicLong of(Share share) {
        return Objects.requireNonNull(held.get(share));
    }

    private long held(Share share) {
        return of(share).get();
    }

    private long total() {
        long total = 0;
        for (AtomicLong share : held.values()) {
            total += share.get();
        }
        return total;
    }

    /** Any thread. Of each kind, the limit is what it may take while the others take what they do. */
    StateUse use() {
        long now = limit;
        long total = total();
        List<StateUse.Part> parts = new ArrayList<>();
        for (Share share : Share.values()) {
            long own = now / 100 * share.own;
            long left = share.all == 0 ? own : now / 100 * share.all - total + held(share);
            parts.add(new StateUse.Part(share.words, held(share), now == 0 ? 0 : Math.max(1, Math.min(own, left))));
        }
        return new StateUse(total, now, parts);
    }

    /** Whether it changes what a member bears. */
    static boolean concerns(Change change) {
        for (Change.Op op : change.ops()) {
            if (op.table().equals(TABLE) && op.key().startsWith(PREFIX)) {
                return true;
            }
        }
        return false;
    }

    static String key(NodeId node) {
        return PREFIX + node;
    }
}
