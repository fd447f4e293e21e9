package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Row;

/**
 * Counts the size of the replicated state and decides whether it may grow. Each member records in the state how many
 * bytes of state it can hold, and the smallest value is the limit. All nodes therefore reach the same decision, and
 * every member can load the state. Nothing is refused until every member has recorded its value. A change that shrinks
 * the state is always admitted. One thread writes; any thread may read.
 */
final class ReplicatedStateMemoryBudget {
    /**
     * The table in which each member records how many bytes of replicated state it can hold. The number is stored as
     * text.
     */
    static final String TABLE = "cluster";

    static final String PREFIX = "memory/";

    /**
     * The data of one account may use the state's memory limit divided by this number, but at least
     * {@link #MIN_ACCOUNT_BYTES}.
     */
    private static final int ACCOUNT_SHARE_DIVISOR = 16;

    private static final long LARGE_STATE_BYTES = 600L << 20;

    private static final long MIN_ACCOUNT_BYTES = 2L << 20;

    private static final StateQuotaCategory[] SHARES = StateQuotaCategory.values();

    // The bytes used by each kind of content. Tables are assigned to kinds differently from feature level 5 on, so
    // there is one set of totals for each assignment. Both are kept current, because any log entry can change the
    // feature level.
    private final Map<StateQuotaCategory, AtomicLong> heldFromLevel5 = counters();
    private final Map<StateQuotaCategory, AtomicLong> heldBelowLevel5 = counters();

    private volatile long limit;
    private volatile boolean level5;
    private volatile boolean level6;
    private volatile boolean level14;
    private volatile Consumer<LimitedResource> refusals = resource -> {};

    private static Map<StateQuotaCategory, AtomicLong> counters() {
        Map<StateQuotaCategory, AtomicLong> counters = new EnumMap<>(StateQuotaCategory.class);
        for (StateQuotaCategory share : SHARES) {
            counters.put(share, new AtomicLong());
        }
        return counters;
    }

    private static AtomicLong counter(Map<StateQuotaCategory, AtomicLong> counters, StateQuotaCategory share) {
        return Objects.requireNonNull(counters.get(share));
    }

    /** Sets the feature level of the cluster. Must be called after every entry that can change it. */
    void level(int level) {
        level5 = level >= Cluster.LEVEL_STORE_AND_QUOTAS;
        level6 = level >= Cluster.LEVEL_VERIFIED_DATA;
        level14 = level >= Cluster.LEVEL_AGREED_CALLS;
    }

    void onRefusal(Consumer<LimitedResource> listener) {
        refusals = listener;
    }

    StateQuotaCategory shareOf(String table) {
        return level5 ? StateQuotaCategory.of(table) : StateQuotaCategory.belowLevel5(table);
    }

    /** Returns whether the rows of a table count against the quota of their account. */
    boolean isPerAccount(String table) {
        return shareOf(table).isPerAccount() && !(level14 && table.equals(StateQuotaCategory.UPLOADS));
    }

    boolean isAlwaysAdmitted(String table) {
        return (level5 && StateQuotaCategory.isAlwaysAdmitted(table))
                || (level6 && table.equals(StateQuotaCategory.REVOCATIONS));
    }

    /** Sets the limit to the smallest limit of {@code members}, or to 0 if one of them has not recorded its limit. */
    void limit(List<MemberRecord> members, SortedRows rows) {
        long least = members.isEmpty() ? 0 : Long.MAX_VALUE;
        for (MemberRecord member : members) {
            least = Math.min(least, parseLimit(rows.get(PREFIX + member.id())));
        }
        limit = least;
    }

    boolean limited() {
        return limit > 0;
    }

    private static long parseLimit(@Nullable Row row) {
        long bytes = 0;
        for (byte digit : row == null ? new byte[0] : row.value()) {
            if (digit < '0' || digit > '9' || bytes > StateLimits.ROWS_BYTES) {
                return 0; // A limit that is not a plain number is from another release; treat it as missing.
            }
            bytes = bytes * 10 + digit - '0';
        }
        return bytes;
    }

    static byte[] row(long bytes) {
        return Long.toString(bytes).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the reason why a kind of content may not grow by {@code growth} bytes, or null if it may. */
    @Nullable
    String refusal(StateQuotaCategory share, long growth) {
        if (!limited() || growth <= 0 || held(share) + growth <= limitOf(share)) {
            return null;
        }
        refusals.accept(share.resource);
        long max = maxOf(share);
        return held(share) + growth > max
                ? full(share.label + " take ", held(share), max, share)
                : full("the replicated state takes ", totalFor(share), percent(share.totalPercent), share);
    }

    /** Returns how many bytes a kind of content may use while the other kinds keep their current sizes. */
    private long limitOf(StateQuotaCategory share) {
        long remaining = percent(share.totalPercent) - totalFor(share) + held(share);
        return Math.min(maxOf(share), Math.max(percent(share.guaranteedPercent), remaining));
    }

    /**
     * Returns the maximum bytes for a kind of content, which is normally a percentage of the state's memory limit.
     * Rooms get an extra allowance when that limit is large. The limit is capped at 1 GiB, so a percentage alone would
     * give rooms no more memory on a larger heap.
     */
    private long maxOf(StateQuotaCategory share) {
        long extra = share == StateQuotaCategory.ROOMS ? Math.max(0, limit - LARGE_STATE_BYTES) / 4 : 0;
        return percent(share.maxPercent) + extra;
    }

    private long percent(int percent) {
        return limit / 100 * percent;
    }

    private long totalFor(StateQuotaCategory share) {
        return total() - (share.yieldsToRooms() ? 0 : held(StateQuotaCategory.ROOMS));
    }

    /** Implements {@link org.trestle.cluster.api.Tables#admits}. Thread-safe. */
    boolean admits(LimitedResource resource, Priority priority) {
        StateQuotaCategory share = shareOf(resource);
        ReplicatedStateMemoryUsage.Part part = part(share);
        if (part.limit() == 0 || part.bytes() < priority.shareOf(part.limit())) {
            return true;
        }
        refusals.accept(resource);
        return false;
    }

    /** Returns the reason why one account's data may not grow to {@code bytes}, or null if it may. */
    @Nullable
    String refusal(String account, long bytes) {
        long maxBytes = Math.max(MIN_ACCOUNT_BYTES, limit / ACCOUNT_SHARE_DIVISOR);
        return !limited() || bytes <= maxBytes
                ? null
                : "the data stored for " + account + " would take more than "
                        + ReplicatedStateMemoryUsage.mebibytes(maxBytes);
    }

    private String full(String subject, long bytes, long maxBytes, StateQuotaCategory share) {
        return subject + ReplicatedStateMemoryUsage.mebibytes(bytes) + " of the "
                + ReplicatedStateMemoryUsage.mebibytes(maxBytes)
                + " that the node with the least memory has for this; " + share.remedy
                + ", or give all nodes more memory (TRESTLE_JAVA_OPTS=-Xmx"
                + ReplicatedStateMemoryUsage.mebibytes(StateHeapEstimator.heapFor(limit * 2))
                        .replace(" MiB", "m")
                + ") and restart them one by one";
    }

    void add(String table, long bytes) {
        counter(heldFromLevel5, StateQuotaCategory.of(table)).addAndGet(bytes);
        counter(heldBelowLevel5, StateQuotaCategory.belowLevel5(table)).addAndGet(bytes);
    }

    void addSessions(long bytes) {
        counter(heldFromLevel5, StateQuotaCategory.SESSIONS).addAndGet(bytes);
        counter(heldBelowLevel5, StateQuotaCategory.SESSIONS).addAndGet(bytes);
    }

    private long held(StateQuotaCategory share) {
        return counter(level5 ? heldFromLevel5 : heldBelowLevel5, share).get();
    }

    private long total() {
        long total = 0;
        for (StateQuotaCategory share : SHARES) {
            total += held(share);
        }
        return total;
    }

    /** Returns the size and limit of the state and of each kind of content. Thread-safe. */
    ReplicatedStateMemoryUsage use() {
        List<ReplicatedStateMemoryUsage.Part> parts = new ArrayList<>();
        for (StateQuotaCategory share : SHARES) {
            if (level5 || share != StateQuotaCategory.ROOMS) {
                parts.add(part(share));
            }
        }
        return new ReplicatedStateMemoryUsage(total(), limit, parts);
    }

    /** Returns the size and limit of one kind of content. Thread-safe. */
    ReplicatedStateMemoryUsage.Part use(LimitedResource resource) {
        return part(shareOf(resource));
    }

    private static StateQuotaCategory shareOf(LimitedResource resource) {
        for (StateQuotaCategory share : SHARES) {
            if (share.resource == resource) {
                return share;
            }
        }
        throw new IllegalArgumentException(resource.id() + " is not a share of the replicated state");
    }

    private ReplicatedStateMemoryUsage.Part part(StateQuotaCategory share) {
        if (share == StateQuotaCategory.ROOMS && !level5) {
            // Below feature level 5, the state machine has no quota for rooms and counts them as settings. Report half
            // of the settings quota as the limit for rooms; each node enforces that limit itself.
            return new ReplicatedStateMemoryUsage.Part(
                    share.label, counter(heldFromLevel5, share).get(), percent(share.guaranteedPercent));
        }
        return new ReplicatedStateMemoryUsage.Part(
                share.label, held(share), limited() ? Math.max(1, limitOf(share)) : 0);
    }

    /** Returns whether a change writes the table that holds the members' memory limits and feature levels. */
    static boolean writesMemberRows(Change change) {
        for (Change.Op op : change.ops()) {
            if (op.table().equals(TABLE)) {
                return true;
            }
        }
        return false;
    }

    static String key(NodeId node) {
        return PREFIX + node;
    }
}
