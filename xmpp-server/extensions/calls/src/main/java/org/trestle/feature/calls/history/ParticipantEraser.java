package org.trestle.feature.calls.history;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.Store;
import org.trestle.store.StoreWrite;

/** Deletes the records and the undelivered events of one participant. It reads all records, and blocks. */
record ParticipantEraser(Cluster cluster, Store store, Predicate<CallEvent.Participant> isPerson) {
    private static final List<ArchiveIdentifier> ARCHIVES =
            List.of(CallHistoryStore.PARTICIPANTS, CallHistoryStore.UNDELIVERED);
    private static final int RECORDS_PER_WRITE = 500;

    long count() throws ConsoleException {
        long count = queued().size();
        for (ArchiveIdentifier archive : ARCHIVES) {
            count += find(archive).size();
        }
        return count;
    }

    /** Returns the number of deleted records. The queue comes first, because its events move to the archives meanwhile. */
    long erase() throws ConsoleException {
        long count = 0;
        for (Row row : queued()) {
            Change deletion =
                    Change.of().delete(row.table(), row.key(), row.version()).build();
            count += Await.done(cluster.tables().commit(deletion), Await.CHANGE_TIMEOUT)
                            .applied()
                    ? 1
                    : 0;
        }
        for (ArchiveIdentifier archive : ARCHIVES) {
            List<String> ids = find(archive);
            for (List<String> batch : Lists.partition(ids, RECORDS_PER_WRITE)) {
                StoreWrite write = store.write();
                batch.forEach(id -> write.remove(archive, id));
                if (!Await.appliedEverywhere(cluster, write.commit()).applied()) {
                    throw new ConsoleException(
                            ErrorCategory.BUSY,
                            "some records remain because of a concurrent change; repeat the command");
                }
            }
            count += ids.size();
        }
        return count;
    }

    private List<Row> queued() {
        return cluster.tables().rows(CallEventQueue.TABLE).stream()
                .filter(row -> matches(row.value()))
                .toList();
    }

    /** Reads from the newest record backwards, because expiry and the webhook delete the oldest ones meanwhile. */
    private List<String> find(ArchiveIdentifier archive) throws ConsoleException {
        ArchiveQuery.Builder query = ArchiveQuery.of(archive)
                .max(ArchiveQuery.MAX_RECORDS)
                .counted(false)
                .fromEnd(true);
        List<String> ids = new ArrayList<>();
        while (true) {
            ArchivePage page = Await.done(store.query(query.build()), Await.CHANGE_TIMEOUT);
            page.records().stream().filter(each -> matches(each.payload())).forEach(each -> ids.add(each.id()));
            if (page.complete() || page.records().isEmpty()) {
                return ids;
            }
            query.pageBefore(page.records().get(0).id());
        }
    }

    private boolean matches(byte[] event) {
        CallEvent.Participant participant = CallEvent.decode(event).participant();
        return participant != null && isPerson.test(participant);
    }
}
