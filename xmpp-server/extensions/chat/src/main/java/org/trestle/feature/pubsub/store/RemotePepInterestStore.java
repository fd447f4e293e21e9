package org.trestle.feature.pubsub.store;

import java.io.DataInputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.Priority;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.pubsub.model.NotificationInterests;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * Stores which PEP notifications ("+notify") each available resource of a remote contact wants from each account.
 * Remote contacts are those on other servers or on components. The data is replicated, because a contact's presence
 * arrives at one cluster node and the account may publish on any. Thread-safe.
 */
public final class RemotePepInterestStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "pubsub-remote";

    private static final int MAX_RESOURCES_PER_CONTACT = 16;
    private static final int MAX_ROWS = 100_000;
    private static final int MAX_SWEPT_ROWS = 100;

    /**
     * A resource's entry expires after this time without presence from it. This removes resources whose unavailable
     * presence never arrived.
     */
    private static final long LIFETIME_MILLIS = Duration.ofDays(14).toMillis();

    private static final long REFRESH_MILLIS = Duration.ofDays(1).toMillis();
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * The stored notification requests of one remote resource.
     *
     * @param capabilities identifies the entity capabilities (XEP-0115) that the resource announced
     * @param interests the PEP nodes for which these capabilities contain "+notify"
     * @param writtenMillis when the entry was written
     */
    public record Entry(Jid resource, String capabilities, NotificationInterests interests, long writtenMillis) {}

    private final Tables tables;
    private final Timers timers;
    private final AtomicInteger sweepOffset = new AtomicInteger();

    public RemotePepInterestStore(Cluster cluster, Timers timers) {
        this.tables = cluster.tables();
        this.timers = timers;
    }

    /** A bare JID never contains a slash, so the rows of one contact have a common prefix. */
    private static String key(BareJid account, Jid resource) {
        return account + "/" + resource.bare() + "/" + Objects.requireNonNullElse(resource.resource(), "");
    }

    private static Entry decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            long written = in.readLong();
            return new Entry(
                    Jid.of(in.readUTF()),
                    in.readUTF(),
                    NotificationInterests.decode(VersionedEncoding.bytes(in)),
                    written);
        });
    }

    private long age(Entry entry) {
        return timers.now().toEpochMilli() - entry.writtenMillis();
    }

    public @Nullable Entry get(BareJid account, Jid resource) {
        Row row = tables.get(TABLE, key(account, resource));
        return row == null ? null : decode(row);
    }

    /** Returns whether an entry should be written again, although its content is unchanged, so that it does not expire. */
    public boolean needsRefresh(Entry entry) {
        return age(entry) > REFRESH_MILLIS;
    }

    /** Returns the unexpired "+notify" entries of all resources of one of the account's remote contacts. */
    public List<Entry> resources(BareJid account, Jid contact) {
        return tables.rows(TABLE, key(account, contact.bare())).stream()
                .map(RemotePepInterestStore::decode)
                .filter(entry -> age(entry) < LIFETIME_MILLIS)
                .toList();
    }

    /**
     * Stores the PEP nodes for which a resource wants notifications, and evicts the contact's oldest resource if it has
     * too many. The result is false if the table is full.
     */
    public CompletionStage<Boolean> put(
            BareJid account, Jid resource, String capabilities, NotificationInterests interests) {
        String key = key(account, resource);
        Change.Builder change = Change.of();
        sweep(change, key);
        boolean admitted = tables.get(TABLE, key) != null
                || (tables.size(TABLE) < MAX_ROWS
                        && tables.admits(StateBudgets.STATE_ACCOUNT_DATA, Priority.ANONYMOUS));
        if (admitted) {
            tables.rows(TABLE, key(account, resource.bare())).stream()
                    .filter(row -> !row.key().equals(key))
                    .sorted(Comparator.comparingLong(Row::version).reversed())
                    .skip(MAX_RESOURCES_PER_CONTACT - 1)
                    .forEach(row -> change.delete(TABLE, row.key()));
            change.put(TABLE, key, FORMAT.write(out -> {
                out.writeLong(timers.now().toEpochMilli());
                out.writeUTF(resource.toString());
                out.writeUTF(capabilities);
                VersionedEncoding.bytes(out, interests.encode());
            }));
        }
        Change built = change.build();
        return built.ops().isEmpty()
                ? CompletableFuture.completedFuture(false)
                : tables.commit(built).thenApply(outcome -> admitted && outcome.applied());
    }

    /**
     * Adds the deletion of expired rows to {@code change}. Each call examines the next few rows of the table, so the
     * cleanup is spread over all writes.
     */
    private void sweep(Change.Builder change, String exceptKey) {
        int size = tables.size(TABLE);
        Iterator<Row> rows = tables.rowsFrom(
                TABLE,
                sweepOffset.updateAndGet(offset -> offset + MAX_SWEPT_ROWS < size ? offset + MAX_SWEPT_ROWS : 0));
        for (int i = 0; i < MAX_SWEPT_ROWS && rows.hasNext(); i++) {
            Row row = rows.next();
            long written = FORMAT.read(row.value(), DataInputStream::readLong);
            if (timers.now().toEpochMilli() - written >= LIFETIME_MILLIS
                    && !row.key().equals(exceptKey)) {
                change.delete(TABLE, row.key());
            }
        }
    }

    public CompletionStage<?> remove(BareJid account, Jid resource) {
        return get(account, resource) == null
                ? CompletableFuture.completedFuture(null)
                : tables.commit(
                        Change.of().delete(TABLE, key(account, resource)).build());
    }
}
