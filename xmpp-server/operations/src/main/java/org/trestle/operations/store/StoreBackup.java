package org.trestle.operations.store;

import com.unboundid.ldap.sdk.Entry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.replica.StoreVerification;
import org.trestle.store.sqlite.ArchiveExporter;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * The section of a backup that holds the message archives and profiles, as a list of operations that recreate them. The
 * store is read while clients keep writing. A record that two archives share is saved once for each owner, in consecutive
 * entries, and {@link StoreRestorer} joins them again.
 *
 * <p>Restored records keep their IDs. Records that are added after a restore cannot get the same IDs, because an ID is
 * derived from the cluster's secret key and the record's position, and at least one of the two differs.
 */
public final class StoreBackup implements BackupSection {
    private static final int NAMES_PER_READ = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final List<DependentData> dependents;

    public StoreBackup(Cluster cluster, ReplicatedStore store, List<DependentData> dependents) {
        this.dependents = dependents;
        this.cluster = cluster;
        this.store = store;
    }

    @Override
    public String name() {
        return "storedRecords";
    }

    @Override
    public boolean isEmpty() {
        return store.head() == null;
    }

    @Override
    public boolean isEmpty(StateOnDisk state) {
        return isEmpty() && state.unappliedWrites().isEmpty();
    }

    @Override
    public List<String> save(Selection selection, EntryWriter out) throws IOException, ConsoleException {
        // With PostgreSQL, the archives are read through the indexes, which only a full verification covers.
        StoreVerification verification = !usesDatabase() && store.isConfirmedByPeers()
                ? StoreVerification.EMPTY
                : new StoreVerifier(store).verify(step -> {});
        if (verification.damage() != null) {
            // The other data must still be saved if there is no better node for the backup.
            if (await(MemberReplicaHealth.survey(cluster, store)).stream().anyMatch(MemberReplicaHealth::isComplete)) {
                throw StoreVerifier.damaged(verification.damage());
            }
            return List.of("all archives and profiles, because the store is damaged (" + verification.damage()
                    + ") and no reachable member has a complete copy; \"xmpp alarms\" shows how to salvage it");
        }
        Predicate<String> isSaved = selection.isSaved();
        UnappliedStoreWrites unapplied = new UnappliedStoreWrites(
                selection.state().unappliedWrites(),
                await(store.locally(copy -> copy.completeEngine().head(), 0L)));
        RecordWriter records = new RecordWriter(unapplied, isSaved, out);
        for (List<StoreOperation.Put> puts = profilesAfter("");
                !puts.isEmpty();
                puts = profilesAfter(puts.getLast().owner())) {
            for (StoreOperation.Put put : puts) {
                records.writeStored(put);
            }
        }
        if (usesDatabase()) {
            saveArchivesOneByOne(isSaved, records);
        } else {
            saveArchivesInWriteOrder(records);
        }
        for (StoreOperation addition : unapplied.additions()) {
            records.write(addition);
        }
        List<String> missing = new ArrayList<>();
        if (verification.deficit() > 0) {
            missing.add(DataLoss.of(verification.deficit(), "record", "records").describe()
                    + " of archives and profiles that only another member has; take a backup there too");
        }
        if (!cluster.isLoaded() && selection.tables().size(PostgresSettings.TABLE) > 0) {
            missing.add("the archived messages that are only in PostgreSQL, whose settings this node has not loaded");
        }
        if (selection.state().omittedWrites() > 0) {
            missing.add("up to " + selection.state().omittedWrites()
                    + " of the latest changes to archives and profiles, which are only in this node's log and do not fit"
                    + " into its memory; take another backup when it has a quorum");
        }
        return missing;
    }

    /** Writes records with one entry for each owner. */
    private record RecordWriter(UnappliedStoreWrites unapplied, Predicate<String> isSaved, EntryWriter out) {
        /** Writes a put or an import from the store, as the unapplied writes have left it. */
        void writeStored(StoreOperation stored) throws IOException {
            StoreOperation remainder = unapplied.applyTo(stored);
            if (remainder != null) {
                write(remainder);
            }
        }

        void write(StoreOperation record) throws IOException {
            if (record instanceof StoreOperation.Put put) {
                write(put.owner(), List.of(put));
            } else if (record instanceof StoreOperation.Import imported) {
                for (StoreOperation.Listing listing : imported.listings()) {
                    write(listing.entry().archive().owner(), List.of(imported.with(List.of(listing))));
                }
            }
        }

        void write(String owner, List<StoreOperation> operations) throws IOException {
            if (isSaved.test(owner) && !operations.isEmpty()) {
                StoreEncoder content = new StoreEncoder(512);
                content.list(operations, operation -> content.bytes(OperationCodec.encode(operation)));
                out.write(new Entry(owner, operations.size(), content.toBytes()));
            }
        }
    }

    private boolean usesDatabase() {
        return PostgresSettings.of(cluster.tables()) != null;
    }

    private void saveArchivesInWriteOrder(RecordWriter out) throws IOException, ConsoleException {
        CompletionStage<ArchiveExporter.Page> pending = pageAfter(0);
        while (pending != null) {
            ArchiveExporter.Page page = await(pending);
            // The store's thread reads the next page while this one is compressed.
            pending = page.complete() ? null : pageAfter(page.through());
            for (StoreOperation.Import record : page.records()) {
                out.writeStored(record);
            }
        }
        if (usesDatabase()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "PostgreSQL was enabled during the backup, so records may have left this node; take the backup again");
        }
    }

    /** Saves the archives with ordinary queries, which also find the records that are only in PostgreSQL. */
    private void saveArchivesOneByOne(Predicate<String> isSaved, RecordWriter out)
            throws IOException, ConsoleException {
        for (List<ArchiveIdentifier> names = archives(new ArchiveIdentifier("", ""));
                !names.isEmpty();
                names = archives(names.getLast())) {
            for (ArchiveIdentifier archive : names) {
                if (isSaved.test(archive.owner())) {
                    saveArchive(archive, out);
                }
            }
        }
    }

    private CompletionStage<ArchiveExporter.Page> pageAfter(long sequence) {
        return store.locally(
                copy -> copy.completeEngine().exporter().pageAfter(sequence),
                new ArchiveExporter.Page(List.of(), 0, true));
    }

    private List<StoreOperation.Put> profilesAfter(String owner) throws ConsoleException {
        return await(store.locally(copy -> copy.completeEngine().exporter().profilesAfter(owner), List.of()));
    }

    private List<ArchiveIdentifier> archives(ArchiveIdentifier after) throws ConsoleException {
        return await(store.archivesAfter(after, NAMES_PER_READ));
    }

    private void saveArchive(ArchiveIdentifier archive, RecordWriter out) throws IOException, ConsoleException {
        ArchivePager pages = new ArchivePager(store, archive);
        for (List<ArchiveRecord> page = pages.next(); !page.isEmpty(); page = pages.next()) {
            List<StoreOperation> imports = new ArrayList<>();
            for (ArchiveRecord record : page) {
                StoreOperation remainder = out.unapplied()
                        .applyTo(new StoreOperation.Import(
                                new ArchiveEntry(archive, record.peer()),
                                record.id(),
                                record.time(),
                                record.payload()));
                if (remainder != null) {
                    imports.add(remainder);
                }
            }
            out.write(archive.owner(), imports);
        }
    }

    @Override
    public void clear() throws ConsoleException {
        await(store.write().add(new StoreOperation.Clear()).commit());
    }

    @Override
    public void deleteRoom(String room) throws ConsoleException {
        if (!isEmpty()) {
            await(store.write().deleteOwner(room).commit());
        }
    }

    @Override
    public List<String> restore(EntryReader in, Predicate<String> owners) throws IOException, ConsoleException {
        StoreRestorer restorer = new StoreRestorer(cluster, store);
        for (Entry entry = in.next(); entry != null; entry = in.next()) {
            StoreDecoder content = new StoreDecoder(entry.content());
            for (byte[] operation : content.list(content::bytes)) {
                restorer.add(OperationCodec.decode(operation), operation.length);
            }
        }
        restorer.finish();
        return List.of();
    }

    /**
     * Raises the total limit if the restored store has reached it. Restored records need an index of their IDs, and the
     * original cluster may have kept most records in PostgreSQL. The new cluster must not start by refusing messages.
     */
    @Override
    public List<String> finishRestore() throws ConsoleException {
        StoreLimits limits = StoreLimits.of(cluster.tables());
        long used = await(store.locally(copy -> copy.completeEngine().usedBytes(), 0L));
        if (limits.totalBytes() == 0 || used < limits.totalBytes()) {
            return List.of();
        }
        long raised = (((used + used / 10) >> 20) + 1) << 20;
        await(new StoreLimits(
                        limits.retentionDays(),
                        limits.archiveBytes(),
                        limits.keyedBytes(),
                        raised,
                        limits.reserveBytes(),
                        limits.fileRetentionDays())
                .save(cluster.tables()));
        return List.of("the restored store takes " + ByteSizeFormat.format(used)
                + ", so its total limit was raised from " + ByteSizeFormat.format(limits.totalBytes()) + " to "
                + ByteSizeFormat.format(raised) + " (\"xmpp store limits\")");
    }

    @Override
    public DataLoss dataOf(@Nullable Set<String> owners) throws ConsoleException {
        List<StorageUsageTotals> totals = new ArrayList<>();
        if (owners == null) {
            totals.add(await(store.totals(null)));
        } else if (!isEmpty()) {
            for (String owner : owners) {
                totals.add(await(store.totals(owner)));
            }
        }
        return DataLoss.of(
                        totals.stream()
                                .mapToLong(StorageUsageTotals::archiveRecords)
                                .sum(),
                        "archived message",
                        "archived messages")
                .and(
                        totals.stream()
                                .mapToLong(StorageUsageTotals::keyedRecords)
                                .sum(),
                        "profile record",
                        "profile records");
    }

    @Override
    public DataLoss lossFromSetting(Change.Op write) throws ConsoleException {
        for (DependentData data : dependents) {
            DataLoss loss = await(data.lossFromSetting(write, cluster.tables(), store));
            if (!loss.isEmpty()) {
                return loss;
            }
        }
        StoreLimits saved = StoreLimits.after(write);
        DataLoss loss = saved == null ? DataLoss.NONE : StoreCommands.lossUnder(store, saved);
        return loss.isEmpty() ? loss : DataLoss.of(loss.describe() + " (\"xmpp store limits\")");
    }

    @Override
    public Set<String> deletedSince(Instant time, Set<String> accounts) throws ConsoleException {
        return await(store.locally(
                copy -> copy.completeEngine().exporter().deletedSince(time.toEpochMilli(), accounts), Set.of()));
    }

    @Override
    public List<String> inArchiveOrder(String account, List<String> ids) throws ConsoleException {
        List<String> sorted = new ArrayList<>();
        ArchiveQuery.Builder query =
                ArchiveQuery.of(ArchiveIdentifier.messagesOf(account)).ids(ids).max(ids.size());
        // A page is also limited in bytes.
        while (sorted.size() < ids.size()) {
            List<ArchiveRecord> page = await(store.query(query.build())
                    .thenApply(ArchivePage::records)
                    .exceptionallyCompose(failure -> FailureCauses.cause(failure) instanceof StoreException refused
                                    && refused.reason() == StoreException.Reason.NOT_FOUND
                            ? CompletableFuture.completedFuture(List.of())
                            : CompletableFuture.failedFuture(failure)));
            if (page.isEmpty()) {
                return List.of();
            }
            page.forEach(record -> sorted.add(record.id()));
            query.pageAfter(sorted.getLast());
        }
        return sorted;
    }

    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.done(stage, TIMEOUT);
    }
}
