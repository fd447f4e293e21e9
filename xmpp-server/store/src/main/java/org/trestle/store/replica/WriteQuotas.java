package org.trestle.store.replica;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.store.StoreException.Reason;

/** Limits what principals may add to the store through this node. Thread-safe. */
public final class WriteQuotas {
    public static final LimitedResource STORE = LimitedResource.bytes(
                    "store",
                    "the store on disk",
                    "free disk space, or raise the total or shorten the retention with \"xmpp store limits\"")
            .setBy("\"xmpp store limits\"");
    public static final LimitedRate ARCHIVED_BYTES = new LimitedRate(
                    "archived-bytes",
                    new RateLimit(256L << 20, Duration.ofDays(1)),
                    "Messages that a local principal adds to archives: a quarter of the archive quota, and at least 16 MiB. Anonymous users and guests may each add four times as much in total. Imports are not counted.",
                    "Messages that would be archived are refused with `policy-violation`.")
            .setBy("\"xmpp store limits\"");
    public static final LimitedRate REPLACED_ITEM_BYTES = new LimitedRate(
                    "replaced-item-bytes",
                    new RateLimit(16L << 20, Duration.ofDays(1)),
                    "Items of one account that are replaced or deleted, up to the profile quota. Each counts as its address plus 128 bytes, because the nodes record a deletion for 30 days.",
                    "Publications are refused with `policy-violation`. Items can still be deleted.")
            .setBy("\"xmpp store limits\"");

    /** The daily total of a class with free identities, as a multiple of the limit for one principal. */
    private static final int PRINCIPALS_PER_CLASS = 4;

    /**
     * The rest of the store is reserved for accounts. The threshold is higher than for memory, so that the budget's alarm
     * comes before the first message of another server is refused.
     */
    private static final int FREE_IDENTITIES_PERCENT = 90;

    private final ReplicatedStore store;
    private final Timers timers;
    private final Counter refusedForAccounts;
    private volatile KeyedRateLimiter archived;
    private volatile KeyedRateLimiter replaced;

    WriteQuotas(ReplicatedStore store, Timers timers, MeterRegistry registry) {
        this.store = store;
        this.timers = timers;
        this.archived = daily(ARCHIVED_BYTES, StoreLimits.DEFAULT.dailySenderBytes());
        this.replaced = daily(REPLACED_ITEM_BYTES, StoreLimits.DEFAULT.keyedBytes());
        this.refusedForAccounts =
                ResourceBudget.observe(STORE, () -> store.health().usedBytes(), this::capacity, registry);
    }

    /** Returns the daily quota that these limits give one of the rates above, or 0 for any other rate. */
    public static long dailyBytes(LimitedRate rate, StoreLimits limits) {
        if (rate.equals(ARCHIVED_BYTES)) {
            return limits.dailySenderBytes();
        }
        return rate.equals(REPLACED_ITEM_BYTES) ? limits.keyedBytes() : 0;
    }

    private KeyedRateLimiter daily(LimitedRate rate, long bytes) {
        RateLimit limit = new RateLimit(bytes, rate.limit().period());
        return new KeyedRateLimiter(limit, timers::nanos).withClassTotal(limit.times(PRINCIPALS_PER_CLASS));
    }

    /** Returns the size to which this node's store can grow, within the total limit and the disk. */
    private long capacity() {
        StoreHealth health = store.health();
        StoreLimits limits = store.limits();
        long free = Math.max(0, Math.min(health.freeBytes(), Long.MAX_VALUE / 2) - limits.reserveBytes());
        return Math.min(health.usedBytes() + free, limits.totalBytes() == 0 ? Long.MAX_VALUE : limits.totalBytes());
    }

    /**
     * Charges an archived message to its sender. The daily limit slows the rate at which one principal can displace the
     * history of others.
     */
    void chargeMessage(Principal sender, long bytes) {
        if (sender.type().hasFreeIdentities() && isReservedForAccounts()) {
            refusedForAccounts.increment();
            throw store.refused(
                    Reason.FULL, "the server's storage is nearly full, and is reserved for its own accounts");
        }
        if (sender.type() == PrincipalClass.REMOTE) {
            return; // The federation limits include a daily quota.
        }
        long limit = store.limits().dailySenderBytes();
        if (archived.limit().burst() != limit) {
            archived = daily(ARCHIVED_BYTES, limit);
        }
        if (archived.isExhausted(sender)) {
            ARCHIVED_BYTES.recordRefusal();
            throw store.refused(
                    Reason.QUOTA,
                    (sender.groups().isEmpty()
                                    ? "this account has reached its"
                                    : "anonymous users and guests have reached their")
                            + " daily limit of " + ReplicatedStateMemoryUsage.mebibytes(limit)
                            + " of archived messages; try again later");
        }
        archived.charge(sender, bytes);
    }

    private boolean isReservedForAccounts() {
        long threshold = capacity() / 100 * FREE_IDENTITIES_PERCENT;
        StoreHealth health = store.health();
        // If only this node's disk is full, the other nodes still store the message; see StoreDiskSpaceGuard.
        return health.usedBytes() > threshold && store.limits().hasRoom(health);
    }

    /**
     * Enforces the daily limit on an owner's deletions. Every node keeps each deletion for
     * {@link StoreMaintenance#DELETION_RETENTION}, outside the owner's quota, so replacing a record in a loop would
     * otherwise fill the disks.
     *
     * @param refusable whether the write adds data. A write that only deletes is counted, but never refused
     */
    void chargeDeletions(String owner, long bytes, boolean refusable) {
        long limit = store.limits().keyedBytes();
        if (replaced.limit().burst() != limit) {
            replaced = daily(REPLACED_ITEM_BYTES, limit);
        }
        if (refusable && replaced.delayNanos(owner) > 0) {
            REPLACED_ITEM_BYTES.recordRefusal();
            throw store.refused(
                    Reason.QUOTA,
                    "too many items of " + owner + " have been replaced or deleted today; try again later");
        }
        replaced.charge(owner, bytes);
    }
}
