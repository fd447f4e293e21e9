package org.trestle.feature.upload.links;

import static org.trestle.feature.upload.storage.BlockingAsyncAdapter.await;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.text.Plurals;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;

/**
 * Deletes a file once its last stored link has gone. A file is examined only after a deletion has removed one of its links, and is
 * deleted only if it {@linkplain UploadUsage#endsWithLinks ends with its links}. Confined to one thread; the methods block.
 */
final class UnlinkedFileDeleter {
    /** How long a file outlasts its last link, so that a retracted message can be sent again. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(40);

    /** The interval of the checks while only other data than an archive links a file, and the time for a download after a delivery. */
    static final Duration DELIVERY_PERIOD = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(UnlinkedFileDeleter.class);
    private static final int DELETE_BATCH_ROWS = 100;
    private static final String OFFLINE_MESSAGES = Accounts.DATA_TABLE_PREFIX + "offline";

    private final Tables tables;
    private final UploadStore uploads;
    private final LinkJournal journal;
    private final LinkIndex index;
    private final Timers timers;

    /** No check is due before this time. */
    private long nextDueMillis;

    /** The last file of the previous page while a pass over the checks is in progress, and otherwise empty. */
    private String position = "";

    UnlinkedFileDeleter(Tables tables, UploadStore uploads, LinkJournal journal, LinkIndex index, Timers timers) {
        this.tables = tables;
        this.uploads = uploads;
        this.journal = journal;
        this.index = index;
        this.timers = timers;
    }

    void onRemoved(Link link, boolean isErasure) throws IOException {
        schedule(link.file(), isErasure ? GRACE_PERIOD : DELIVERY_PERIOD, false);
    }

    private void schedule(String file, Duration delay, boolean wasHeld) throws IOException {
        long due = timers.now().plus(delay).toEpochMilli();
        index.schedule(new LinkIndex.Check(file, due, wasHeld));
        nextDueMillis = Math.min(nextDueMillis, due);
    }

    boolean hasWork() {
        return !position.isEmpty() || timers.now().toEpochMilli() >= nextDueMillis;
    }

    /** Handles one page of the checks. The index must cover the whole store. */
    void step() throws IOException {
        if (position.isEmpty()) {
            nextDueMillis = Long.MAX_VALUE;
        }
        List<LinkIndex.Check> page = index.checksAfter(position);
        position = page.isEmpty() ? "" : page.getLast().file();
        long now = timers.now().toEpochMilli();
        List<LinkIndex.Check> unlinked = new ArrayList<>();
        for (LinkIndex.Check check : page) {
            if (check.dueMillis() > now) {
                nextDueMillis = Math.min(nextDueMillis, check.dueMillis());
            } else if (isUnlinkedInStore(check.file())) {
                unlinked.add(check);
            }
        }
        if (!unlinked.isEmpty()) {
            deleteUnlessHeld(unlinked);
        }
        index.flush();
    }

    /** Returns true, or else ends or postpones the file's check. */
    private boolean isUnlinkedInStore(String file) throws IOException {
        UploadRecord upload = uploads.get(file);
        if (upload == null || !upload.usage().endsWithLinks()) {
            index.cancelCheck(file);
            return false;
        }
        Link link = firstLink(file, any -> true);
        if (link != null && link.isKeyed()) {
            // A keyed record can be overwritten, which is no deletion.
            schedule(file, DELIVERY_PERIOD, true);
        } else if (link != null) {
            index.cancelCheck(file);
        }
        return link == null;
    }

    private @Nullable Link firstLink(String file, Predicate<Link> wanted) throws IOException {
        List<Link> found = new ArrayList<>();
        index.visitFile(file, link -> {
            if (wanted.test(link) && index.exists(link)) {
                found.add(link);
            }
            return found.isEmpty();
        });
        return found.isEmpty() ? null : found.getFirst();
    }

    private void deleteUnlessHeld(List<LinkIndex.Check> checks) throws IOException {
        Set<String> held =
                linkedInTables(checks.stream().map(LinkIndex.Check::file).collect(Collectors.toSet()));
        List<String> files = new ArrayList<>();
        for (LinkIndex.Check check : checks) {
            if (held.contains(check.file()) || check.wasHeld()) {
                schedule(check.file(), DELIVERY_PERIOD, held.contains(check.file()));
            } else {
                files.add(check.file());
            }
        }
        for (List<String> batch : Lists.partition(files, DELETE_BATCH_ROWS)) {
            delete(batch);
        }
    }

    /** Searches the offline messages and the data of rooms, such as their histories and subjects. They are in memory. */
    private Set<String> linkedInTables(Set<String> files) {
        Set<String> linked = new HashSet<>();
        TablesSnapshot image = tables.image();
        for (String table : image.names()) {
            if (table.equals(OFFLINE_MESSAGES) || RoomStore.isRoomTable(table)) {
                image.rows(table).forEachRemaining(row -> {
                    // The row of a room's latest broadcast is never read again.
                    if (!(table.equals(RoomStore.EVENTS) && row.key().endsWith("/" + RoomStore.TRANSIENT_SUFFIX))) {
                        UploadLinks.in(row.value()).stream()
                                .filter(files::contains)
                                .forEach(linked::add);
                    }
                });
            }
        }
        return linked;
    }

    private void delete(List<String> files) throws IOException {
        Predicate<String> isLinkedAgain = journal.mayLinkAfter(index.cursor().sequence());
        Change.Builder change = Change.of();
        List<String> deleted = new ArrayList<>();
        for (String file : files) {
            UploadRecord upload = uploads.get(file);
            if (upload == null || isLinkedAgain.test(file)) {
                schedule(file, GRACE_PERIOD, false);
            } else {
                UploadStore.delete(change, upload);
                deleted.add(file);
            }
        }
        if (deleted.isEmpty()) {
            return;
        }
        index.commit(change);
        LOG.info("deleted {} that no stored message links any more", Plurals.count(deleted.size(), "uploaded file"));
        for (String file : deleted) {
            index.cancelCheck(file);
        }
    }

    /** Drops the links to files that have been deleted in other ways, and lets the files expire that no profile or item links any more. */
    void sweep() throws IOException {
        index.visitAll(link -> {
            if (uploads.get(link.file()) == null) {
                index.remove(link);
            }
            return true;
        });
        index.flush();
        List<String> withdrawn = new ArrayList<>();
        for (UploadRecord upload :
                uploads.all().filter(each -> each.usage().published()).toList()) {
            if (firstLink(upload.id(), Link::isKeyed) == null) {
                withdrawn.add(upload.id());
            }
        }
        await(uploads.update(withdrawn, upload -> upload.usage().withPublished(false)));
    }
}
