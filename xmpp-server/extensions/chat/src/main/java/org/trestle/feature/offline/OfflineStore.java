package org.trestle.feature.offline;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaSource;

/**
 * Stores offline messages, one per row. The key is the account, a slash and the message's stanza ID. A message is
 * therefore not stored twice if it is rerouted from the queue of a failed session. Thread-safe.
 */
public final class OfflineStore {
    public static final LimitedResource OFFLINE_ANONYMOUS = LimitedResource.bytes(
                    "offline-anonymous",
                    "offline messages of anonymous users and guests",
                    "wait for the recipients to log in, or " + LimitedResource.MORE_HEAP)
            .setBy(StateBudgets.SETTING);

    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "offline";

    private static final int ROW_OVERHEAD_BYTES = 300;

    /** The number and total size of one account's offline messages that have been submitted but not yet committed. */
    private record InFlight(int messages, long bytes) {
        InFlight plus(int more, long moreBytes) {
            return new InFlight(messages + more, bytes + moreBytes);
        }
    }

    /** Each account has one quota for messages from anonymous users and guests, and one for all others. */
    private record Quota(String account, boolean restricted) {}

    /**
     * The size of a stored message.
     *
     * @param payer whose share of the budget for anonymous users and guests the message uses, or null if it uses none
     */
    private record Size(int bytes, @Nullable String payer) {
        boolean temporary() {
            return payer != null;
        }
    }

    private static final InFlight NOTHING = new InFlight(0, 0);

    /** Whether another message can be stored, or which limit prevents it. */
    private enum Capacity {
        YES,
        ACCOUNT_FULL,
        SERVER_FULL,
        BUSY
    }

    private final Tables tables;
    private final OfflineLimits limits;
    private final Map<Quota, InFlight> inFlight = new ConcurrentHashMap<>();
    private final AtomicLong inFlightBytes = new AtomicLong();
    // The size of each stored message, by row key. It is needed to update the totals when a row changes.
    private final Map<String, Size> sizes = new ConcurrentHashMap<>();
    private final AtomicLong total = new AtomicLong();
    /**
     * The total size of the offline messages whose sender or recipient is an anonymous user or a guest. It includes the
     * messages that are still being committed.
     */
    private final AtomicLong temporaryBytes = new AtomicLong();

    /** The parts of {@link #temporaryBytes}, by payer. */
    private final Map<String, Long> temporaryBytesByPayer = new ConcurrentHashMap<>();

    private final Predicate<String> isGuest;
    private final Predicate<String> isLoggingIn;
    private final Counter stored;
    private final Counter refused;
    private final Counter temporaryRefusals;

    OfflineStore(
            Tables tables,
            OfflineLimits limits,
            Predicate<String> isGuest,
            Predicate<String> isLoggingIn,
            MeterRegistry registry) {
        this.isGuest = isGuest;
        this.isLoggingIn = isLoggingIn;
        this.tables = tables;
        this.limits = limits;
        this.stored = registry.counter("xmpp.offline.stored");
        this.refused = registry.counter("xmpp.offline.refused");
        this.temporaryRefusals =
                ResourceBudget.observe(OFFLINE_ANONYMOUS, temporaryBytes::get, this::temporaryLimit, registry);
    }

    /**
     * Watches the table, and calls {@code added} with the account of each new message on the thread that applies the
     * log.
     */
    ListenerRegistration watch(Consumer<String> added) {
        ListenerRegistration subscription = tables.watch(TABLE, (before, after) -> {
            Row row = after == null ? before : after;
            if (row != null) {
                measure(row.key());
            }
            if (before == null && after != null) {
                added.accept(account(after.key()));
            }
        });
        tables.rows(TABLE).forEach(row -> measure(row.key()));
        return subscription;
    }

    private static String account(String key) {
        return key.substring(0, key.indexOf('/'));
    }

    /**
     * Updates the size totals for one stored message. The row is read from the table again, because the initial scan
     * and change events may arrive in any order.
     */
    private void measure(String key) {
        sizes.compute(key, (same, old) -> {
            Row row = tables.get(TABLE, key);
            Size size = row == null ? null : size(account(key), row.value());
            count(size, 1);
            count(old, -1);
            return size;
        });
    }

    private Size size(String account, byte[] value) {
        boolean restricted = OfflineMessage.isRestricted(value);
        return new Size(value.length, restricted || isGuest.test(account) ? payer(value, restricted) : null);
    }

    /**
     * Returns the sender's account, or the registrable domain of a free identity. A stored message does not name the
     * sender's network, so all anonymous users and guests of this server share their domain's part.
     */
    private static String payer(byte[] value, boolean restricted) {
        OfflineMessage stored = OfflineMessage.decode(value);
        Jid from = stored == null ? null : stored.message().from();
        if (from == null) {
            return Principal.UNKNOWN;
        }
        return restricted
                ? Principal.registrableDomain(from.domain())
                : from.bare().toString();
    }

    /** Adds or subtracts a message, and returns what its payer then holds. */
    private long chargeTemporary(Size size, int sign) {
        String payer = size.payer();
        if (payer == null) {
            return 0;
        }
        long charge = sign * temporaryCharge(size);
        temporaryBytes.addAndGet(charge);
        Long held =
                temporaryBytesByPayer.merge(payer, charge, (before, more) -> before + more == 0 ? null : before + more);
        return held == null ? 0 : held;
    }

    private void count(@Nullable Size size, int sign) {
        if (size != null) {
            total.addAndGet((long) sign * size.bytes());
            chargeTemporary(size, sign);
        }
    }

    private static long temporaryCharge(Size size) {
        return size.temporary() ? (long) size.bytes() + ROW_OVERHEAD_BYTES : 0;
    }

    private long temporaryLimit() {
        long share = tables.use(StateBudgets.STATE_MESSAGES).limit();
        return (share == 0 ? limits.total() : Math.min(share, limits.total())) / 100 * OfflineLimits.RESTRICTED_PERCENT;
    }

    /** Returns the bytes stored for all accounts. */
    long total() {
        return total.get();
    }

    int messages() {
        return sizes.size();
    }

    boolean isEmpty(String account) {
        return sizes.isEmpty() || tables.rows(TABLE, account + '/').isEmpty();
    }

    /** Returns the account's messages in the order in which they were stored. */
    List<Row> of(String account) {
        List<Row> rows = new ArrayList<>(tables.rows(TABLE, account + '/'));
        rows.sort(Comparator.comparingLong(Row::version));
        return rows;
    }

    /**
     * Stores a message.
     *
     * @return null if the account's quota is exhausted; otherwise a stage that completes when the message is stored,
     *     and fails if it may not have been
     */
    @Nullable
    CompletionStage<Tables.Outcome> add(
            BareJid account, String id, OfflineMessage message, @Nullable StanzaSource sender) {
        byte[] value = message.encode();
        Quota quota = new Quota(account.toString(), message.restricted());
        Size size = size(quota.account(), value);
        Capacity capacity = reserve(quota, size);
        if (capacity != Capacity.YES) {
            refused.increment();
            if (capacity == Capacity.SERVER_FULL && size.temporary()) {
                temporaryRefusals.increment();
            }
            return switch (capacity) {
                case SERVER_FULL ->
                    CompletableFuture.failedFuture(new StateFullException(
                            "offline messages have reached their total limit of " + limits.total() + " bytes"));
                case BUSY ->
                    CompletableFuture.failedFuture(new ClusterUnavailableException("more than " + limits.inFlight()
                            + " bytes of offline messages are waiting to be committed"));
                default -> null;
            };
        }
        Change change =
                Change.of().put(TABLE, account + "/" + id, value, Change.ABSENT).build();
        return (sender instanceof ConnectedPeer endpoint
                        ? endpoint.commit(tables, change)
                        : tables.awaitOutcome(tables.commit(change)))
                .whenComplete((outcome, failed) -> {
                    release(quota, size);
                    if (failed == null && outcome.applied()) {
                        stored.increment();
                    }
                });
    }

    /**
     * Adds the write that stores an offline message to {@code change}, which the caller commits. Nothing is added if a
     * storage limit would be exceeded.
     *
     * @return a task that the caller must run when the commit has succeeded or failed, or null if nothing was added
     */
    @Nullable
    Runnable addTo(Change.Builder change, BareJid account, String id, OfflineMessage message) {
        byte[] value = message.encode();
        Quota quota = new Quota(account.toString(), message.restricted());
        Size size = size(quota.account(), value);
        // Omit the offline copy if a storage limit is reached. If the replicated state were full, adding the copy would
        // cause the caller's whole change to be rejected.
        if (!tables.admits(StateBudgets.STATE_MESSAGES, Priority.ANONYMOUS) || reserve(quota, size) != Capacity.YES) {
            return null;
        }
        String key = account + "/" + id;
        change.put(TABLE, key, value);
        return () -> {
            release(quota, size);
            if (tables.get(TABLE, key) != null) {
                stored.increment();
            }
        };
    }

    private Capacity reserve(Quota quota, Size size) {
        int bytes = size.bytes();
        // A payer may hold as much as was still free, so the largest consumer is refused first.
        long heldByPayer = chargeTemporary(size, 1);
        long temporary = temporaryBytes.get() - temporaryCharge(size) + heldByPayer;
        InFlight now = inFlight.compute(quota, (same, before) -> (before == null ? NOTHING : before).plus(1, bytes));
        long allInFlight = inFlightBytes.addAndGet(bytes);
        List<Row> rows = new ArrayList<>(tables.rows(TABLE, quota.account() + '/'));
        rows.removeIf(row -> OfflineMessage.isRestricted(row.value()) != quota.restricted());
        // Messages pass through this store between a binding and its initial presence, which a failover delays.
        int maxMessages = quota.restricted() && !isLoggingIn.test(quota.account())
                ? OfflineLimits.RESTRICTED_MESSAGES
                : limits.messages();
        int maxBytes = quota.restricted() ? OfflineLimits.RESTRICTED_BYTES : limits.bytes();
        long kept = 0;
        for (Row row : rows) {
            kept += row.value().length;
        }
        Capacity capacity = Capacity.YES;
        if (rows.size() + now.messages > maxMessages || kept + now.bytes > maxBytes) {
            capacity = Capacity.ACCOUNT_FULL;
        } else if (total.get() + allInFlight > limits.total() || (size.temporary() && temporary > temporaryLimit())) {
            capacity = Capacity.SERVER_FULL;
        } else if (allInFlight > limits.inFlight()) {
            capacity = Capacity.BUSY;
        }
        if (capacity != Capacity.YES) {
            release(quota, size);
        }
        return capacity;
    }

    private void release(Quota quota, Size size) {
        int bytes = size.bytes();
        chargeTemporary(size, -1);
        inFlightBytes.addAndGet(-bytes);
        inFlight.computeIfPresent(quota, (same, before) -> {
            InFlight rest = before.plus(-1, -bytes);
            return rest.messages == 0 ? null : rest;
        });
    }

    /** Deletes messages. Keys that no longer exist are ignored. */
    CompletionStage<Tables.Outcome> remove(Collection<String> keys) {
        Change.Builder change = Change.of();
        keys.forEach(key -> change.delete(TABLE, key));
        return tables.commit(change.build());
    }
}
