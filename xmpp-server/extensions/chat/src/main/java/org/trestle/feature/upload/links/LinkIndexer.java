package org.trestle.feature.upload.links;

import static org.trestle.feature.upload.storage.BlockingAsyncAdapter.await;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.catalog.UploadUsage;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.sqlite.OperationBatch;

/**
 * Follows the operations of the store, and keeps the {@link LinkIndex} and the {@link UploadUsage} of the files current. When a
 * deletion removes a link, it schedules a check of that file. Every step can be repeated. Confined to one thread; the methods block.
 */
final class LinkIndexer {
    private static final int MAX_SCAN_BYTES = 512 << 10;
    private static final int NAMES_PER_READ = 200;

    /** Learns that a deletion has removed a link. */
    @FunctionalInterface
    interface RemovalListener {
        /** @param isErasure false if the server has removed a copy or a duplicate in the course of a delivery */
        void removed(Link link, boolean isErasure) throws IOException;
    }

    private final ReplicatedStore store;
    private final UploadStore uploads;
    private final LinkJournal journal;
    private final LinkIndex index;
    private final RemovalListener removals;

    /** The changes of the current step, by file. */
    private final Map<String, List<UnaryOperator<UploadUsage>>> usages = new HashMap<>();

    private @Nullable ArchiveWalk walk;

    LinkIndexer(
            ReplicatedStore store,
            UploadStore uploads,
            LinkJournal journal,
            LinkIndex index,
            RemovalListener removals) {
        this.store = store;
        this.uploads = uploads;
        this.journal = journal;
        this.index = index;
        this.removals = removals;
    }

    /** Indexes a bounded number of operations. Returns whether the index then covers the store up to {@code head}. */
    boolean step(LatestStoreWritePosition head) throws IOException, ConsoleException {
        if (walk != null) {
            continueWalk(walk);
            return false;
        }
        LinkCursor cursor = index.cursor();
        LinkJournal.Batch remembered = journal.after(cursor.sequence());
        LinkJournal.Batch batch =
                remembered != null ? remembered : scan(cursor.sequence(), Math.min(head.sequence(), journal.start()));
        // An eviction is recorded before it happens, so this value covers all records that the scan has missed.
        long evicted = store.evictedThrough();
        if (evicted > 0
                && (cursor.archivesThrough() == 0
                        || (remembered == null && evicted > Math.max(cursor.sequence(), cursor.archivesThrough())))) {
            walk = new ArchiveWalk(head.sequence());
            return false;
        }
        RecordIds ids = new RecordIds(head.seed());
        for (LinkJournal.Entry entry : batch.entries()) {
            apply(entry, ids);
        }
        saveUsages();
        // A database that is connected later may hold records from an earlier connection.
        index.advance(cursor.at(batch.through()).withArchivesThrough(evicted == 0 ? 0 : cursor.archivesThrough()));
        index.flush();
        return batch.through() >= head.sequence();
    }

    private LinkJournal.Batch scan(long after, long last) throws IOException {
        if (after >= last) {
            return new LinkJournal.Batch(List.of(), after);
        }
        OperationBatch batch = await(store.locally(
                copy -> copy.completeEngine().scan(after, last, MAX_SCAN_BYTES),
                new OperationBatch(List.of(), after, 0, 0)));
        return new LinkJournal.Batch(
                batch.operations().stream()
                        .map(stored -> new LinkJournal.Entry(stored.sequence(), stored.time(), stored.decode()))
                        .filter(entry -> LinkJournal.concernsLinks(entry.operation()))
                        .toList(),
                batch.through());
    }

    private void apply(LinkJournal.Entry entry, RecordIds ids) throws IOException {
        switch (entry.operation()) {
            case StoreOperation.Append append -> {
                for (ArchiveEntry listed : append.entries()) {
                    add(
                            listed.archive(),
                            ids.id(listed.archive(), new RecordPosition(entry.time(), entry.sequence())),
                            entry.time(),
                            append.payload());
                }
            }
            case StoreOperation.Import imported -> {
                for (StoreOperation.Listing listed : imported.listings()) {
                    add(
                            listed.entry().archive(),
                            listed.id(),
                            Math.min(imported.time(), entry.time()),
                            imported.payload());
                }
            }
            case StoreOperation.Put put -> add(Link.keyedRecordsOf(put.owner()), put.key(), entry.time(), put.value());
            case StoreOperation.Replace replace -> {
                index.visitRecord(replace.archive(), replace.id(), link -> recheck(link, true));
                add(replace.archive(), replace.id(), 0, replace.payload());
            }
            case StoreOperation.Remove remove ->
                index.visitRecord(remove.archive(), remove.id(), link -> recheck(link, false));
            case StoreOperation.Trim trim ->
                index.visitArchive(
                        trim.archive(), link -> link.time() > trim.time() || recheck(link, link.isArchived()));
            case StoreOperation.Delete delete -> {
                if (delete.prefix()) {
                    index.visitArchive(
                            Link.keyedRecordsOf(delete.owner()),
                            link -> !link.id().startsWith(delete.key()) || recheck(link, true));
                } else {
                    index.visitRecord(Link.keyedRecordsOf(delete.owner()), delete.key(), link -> recheck(link, true));
                }
            }
            case StoreOperation.DeleteOwner delete -> index.visitOwner(delete.owner(), this::recheckOfDeletedOwner);
            case StoreOperation.Expire _, StoreOperation.Evict _, StoreOperation.Clear _, StoreOperation.Notice _ -> {}
        }
    }

    private void add(ArchiveIdentifier archive, String id, long time, byte[] content) throws IOException {
        List<UploadRecord> files = UploadLinks.in(content).stream()
                .map(uploads::get)
                .filter(Objects::nonNull)
                .toList();
        if (files.isEmpty()) {
            return;
        }
        UploadLinks.Shared shared = UploadLinks.sharedIn(archive, content);
        for (UploadRecord file : files) {
            Link link = new Link(file.id(), archive, id, time);
            index.add(link);
            change(link, usage -> link.isKeyed() ? usage.withPublished(true) : usage.linkedAt(time));
            if (shared.isByUploader(file)) {
                change(link, usage -> usage.sentByUploader(time));
            }
        }
    }

    /** A file in its uploader's profile, such as an avatar, ends with the account unless something else links it. */
    private boolean recheckOfDeletedOwner(Link link) throws IOException {
        UploadRecord file = uploads.get(link.file());
        if (link.isKeyed()
                && file != null
                && file.account().equals(link.archive().owner())) {
            change(link, usage -> usage.sentByUploader(link.time()));
        }
        return recheck(link, true);
    }

    /** Removes a link that a deletion may have ended, if it has. Always asks for the next link. */
    private boolean recheck(Link link, boolean isErasure) throws IOException {
        if (uploads.get(link.file()) == null) {
            index.remove(link);
        } else if (!index.exists(link)) {
            // The check is written first, because nothing would schedule it after the removal.
            removals.removed(link, isErasure);
            index.remove(link);
        }
        return true;
    }

    private void change(Link link, UnaryOperator<UploadUsage> change) {
        usages.computeIfAbsent(link.file(), file -> new ArrayList<>()).add(change);
    }

    private void saveUsages() throws IOException {
        Map<String, List<UnaryOperator<UploadUsage>>> changes = Map.copyOf(usages);
        usages.clear();
        await(uploads.update(changes.keySet(), upload -> {
            UploadUsage usage = upload.usage();
            for (UnaryOperator<UploadUsage> change : changes.getOrDefault(upload.id(), List.of())) {
                usage = change.apply(usage);
            }
            return usage;
        }));
    }

    /** The progress of a read of all archives by ordinary queries, which also find the records that only PostgreSQL has. */
    private static final class ArchiveWalk {
        final long through;
        final Deque<ArchiveIdentifier> next = new ArrayDeque<>();
        ArchiveIdentifier archive = new ArchiveIdentifier("", "");

        @Nullable
        ArchivePager pages;

        ArchiveWalk(long through) {
            this.through = through;
        }
    }

    private void continueWalk(ArchiveWalk current) throws IOException, ConsoleException {
        if (current.pages == null) {
            if (current.next.isEmpty()
                    && !current.next.addAll(await(store.archivesAfter(current.archive, NAMES_PER_READ)))) {
                walk = null;
                index.advance(index.cursor().withArchivesThrough(current.through));
                index.saveCursor();
                return;
            }
            current.archive = current.next.remove();
            current.pages = new ArchivePager(store, current.archive);
        }
        List<ArchiveRecord> page = current.pages.next();
        for (ArchiveRecord record : page) {
            add(current.archive, record.id(), record.time(), record.payload());
        }
        saveUsages();
        if (page.isEmpty()) {
            current.pages = null;
        }
    }
}
