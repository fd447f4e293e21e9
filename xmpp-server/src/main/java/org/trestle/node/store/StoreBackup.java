package org.trestle.node.store;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.node.backup.BackupSection;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.replica.ReplicatedStore;

/**
 * The section of a backup that holds the message archives and profiles, as a list of operations that recreate them. The
 * store is read with ordinary queries while clients keep writing.
 *
 * <p>Restored records keep their IDs. Records that are added after a restore cannot get the same IDs, because an ID is
 * derived from the cluster's secret key and the record's position, and at least one of the two differs.
 */
public final class StoreBackup implements BackupSection {
    private static final int NAMES_PER_READ = 1_000;
    private static final int BATCH_BYTES = 256 << 10;
    private static final int BATCH_OPERATIONS = 2_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ReplicatedStore store;

    public StoreBackup(ReplicatedStore store) {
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
    public void save(Predicate<String> isSaved, EntryWriter out) throws IOException, ConsoleException {
        for (List<String> owners = keyOwners(""); !owners.isEmpty(); owners = keyOwners(last(owners))) {
            for (String owner : owners) {
                if (isSaved.test(owner)) {
                    saveKeyed(owner, out);
                }
            }
        }
        for (List<ArchiveIdentifier> names = archives(new ArchiveIdentifier("", ""));
                !names.isEmpty();
                names = archives(last(names))) {
            for (ArchiveIdentifier archive : names) {
                if (isSaved.test(archive.owner())) {
                    saveArchive(archive, out);
                }
            }
        }
    }

    private List<String> keyOwners(String after) throws ConsoleException {
        return await(store.locally(copy -> copy.completeEngine().keyOwnersAfter(after, NAMES_PER_READ), List.of()));
    }

    private List<ArchiveIdentifier> archives(ArchiveIdentifier after) throws ConsoleException {
        return await(store.archivesAfter(after, NAMES_PER_READ));
    }

    /**
     * Writes an owner's key-value records to the backup in their original write order. They are sorted in memory, which
     * is safe because the quota limits their size.
     */
    private void saveKeyed(String owner, EntryWriter out) throws IOException, ConsoleException {
        List<KeyValueRecord> records = new ArrayList<>();
        for (boolean complete = false; !complete; ) {
            KeyValueQueryResult page = await(store.read(KeyValueQuery.prefix(owner, "")
                    .after(records.isEmpty() ? "" : last(records).key())));
            records.addAll(page.records());
            complete = page.complete();
        }
        records.sort(Comparator.comparingLong(KeyValueRecord::sequence));
        for (KeyValueRecord record : records) {
            write(owner, List.of(new StoreOperation.Put(owner, record.key(), record.value())), out);
        }
    }

    private void saveArchive(ArchiveIdentifier archive, EntryWriter out) throws IOException, ConsoleException {
        ArchivePager pages = new ArchivePager(store, archive);
        for (List<ArchiveRecord> page = pages.next(); !page.isEmpty(); page = pages.next()) {
            List<StoreOperation> imports = new ArrayList<>();
            for (ArchiveRecord record : page) {
                imports.add(new StoreOperation.Import(
                        new ArchiveEntry(archive, record.peer()), record.id(), record.time(), record.payload()));
            }
            write(archive.owner(), imports, out);
        }
    }

    private static void write(String owner, List<StoreOperation> operations, EntryWriter out) throws IOException {
        StoreEncoder content = new StoreEncoder(4_096);
        content.list(operations, operation -> content.bytes(OperationCodec.encode(operation)));
        out.write(new Entry(owner, operations.size(), content.toBytes()));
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
    public void restore(EntryReader in) throws IOException, ConsoleException {
        StoreWrite write = store.write();
        int operations = 0;
        long bytes = 0;
        for (Entry entry = in.next(); entry != null; entry = in.next()) {
            StoreDecoder content = new StoreDecoder(entry.content());
            for (byte[] operation : content.list(content::bytes)) {
                if (operations == BATCH_OPERATIONS || (operations > 0 && bytes + operation.length > BATCH_BYTES)) {
                    await(write.commit());
                    write = store.write();
                    operations = 0;
                    bytes = 0;
                }
                write.add(OperationCodec.decode(operation));
                operations++;
                bytes += operation.length;
            }
        }
        if (operations > 0) {
            await(write.commit());
        }
        // Commit this node's store file before reporting success, so that a failure to write the restored records fails
        // the restore.
        await(store.locally(
                copy -> {
                    copy.commit();
                    return true;
                },
                true));
    }

    private static <T> T last(List<T> items) {
        return items.get(items.size() - 1);
    }

    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.done(stage, TIMEOUT);
    }
}
