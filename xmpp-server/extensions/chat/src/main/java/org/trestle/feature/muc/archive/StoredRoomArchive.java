package org.trestle.feature.muc.archive;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.feature.muc.model.ArchivedMessage;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.protocol.RoomQuery;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomHistory;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreException;
import org.trestle.store.StoreReader;
import org.trestle.xmpp.archive.ArchiveRequest;
import org.trestle.xmpp.archive.ArchiveResults;

/**
 * Answers one requester's queries for a room's persistent archive, and returns only the data that this requester may
 * see.
 */
final class StoredRoomArchive {
    /**
     * A query that filters by real JID fails after scanning this many pages without a match. Such a query must scan,
     * because the store indexes messages only by occupant JID.
     */
    private static final int MAX_SCANNED_PAGES = 20;

    private final RoomQuery query;
    private final RoomArchive archive;
    private final RoomQuery.Reader reader;
    private final ArchiveIdentifier name;

    /** @throws RoomException if the requester may not read the archive */
    StoredRoomArchive(RoomQuery query) throws RoomException {
        this.query = query;
        this.archive = query.archive();
        this.reader = query.reader();
        this.name = RoomArchive.nameOf(query.room().toString(), reader.room());
    }

    CompletionStage<List<Stanza>> metadata() {
        return query.readArchive(store -> archive.importHistory(reader.live(), reader.room())
                .thenCompose(imported -> ArchiveResults.metadata(store, name))
                .thenApply(metadata -> List.of(query.iq().result(metadata))));
    }

    CompletionStage<List<Stanza>> results() throws RoomException {
        ArchiveRequest request;
        try {
            request = ArchiveRequest.parse(query.request(), name);
        } catch (StanzaErrorException refused) {
            throw new RoomException(refused.error());
        }
        String peer = request.query().peer();
        Jid with = peer == null ? null : Jid.of(peer);
        Iq iq = query.iq();
        return query.readArchive(store -> archive.importHistory(reader.live(), reader.room())
                .thenCompose(imported -> with == null || with.bare().equals(query.room())
                        ? request.read(store)
                        : scan(store, request.query(), with, null, MAX_SCANNED_PAGES))
                .thenApply(page -> ArchiveResults.of(iq, request, page, this::message)));
    }

    /**
     * Scans the archive, page by page, for the messages that the real JID {@code sender} has sent. A message matches
     * only if the requester may see its sender's real JID.
     *
     * @param position the ID of the last record that has been scanned so far, or null for the first page
     */
    private CompletionStage<ArchivePage> scan(
            StoreReader store, ArchiveQuery wanted, Jid sender, @Nullable String position, int pages) {
        boolean backwards = wanted.fromEnd();
        ArchiveQuery all = ArchiveRequest.builderOf(wanted)
                .peer(null)
                .pageAfter(position == null || backwards ? wanted.pageAfter() : position)
                .pageBefore(position == null || !backwards ? wanted.pageBefore() : position)
                .max(ArchiveQuery.MAX_RECORDS)
                .counted(false)
                .build();
        return store.query(all).thenCompose(page -> {
            List<ArchiveRecord> read = page.records();
            List<ArchiveRecord> matches =
                    read.stream().filter(each -> isFrom(each, sender)).toList();
            if (!matches.isEmpty() || page.complete()) {
                int size = Math.min(matches.size(), wanted.max());
                return CompletableFuture.completedFuture(new ArchivePage(
                        backwards ? matches.subList(matches.size() - size, matches.size()) : matches.subList(0, size),
                        page.complete() && size == matches.size(),
                        ArchivePage.NOT_COUNTED));
            }
            if (pages == 1) {
                throw new StoreException(
                        StoreException.Reason.QUOTA,
                        "too many messages to search by real JID; add start and end, or filter by occupant JID");
            }
            return scan(
                    store,
                    wanted,
                    sender,
                    read.get(backwards ? 0 : read.size() - 1).id(),
                    pages - 1);
        });
    }

    private boolean isFrom(ArchiveRecord record, Jid wanted) {
        ArchivedMessage message = decode(record);
        Jid sender = message == null ? null : message.sender();
        return sender != null && (wanted.equals(sender) || wanted.equals(sender.bare()));
    }

    private @Nullable Message message(ArchiveRecord record) {
        ArchivedMessage message = decode(record);
        return message == null ? null : message.message();
    }

    /**
     * Decodes an archived message. Returns null if this release cannot read the record, so that one such record does
     * not make the whole query fail.
     */
    private @Nullable ArchivedMessage decode(ArchiveRecord record) {
        try {
            return RoomHistory.archived(
                    reader.live(),
                    reader.room(),
                    record.id(),
                    HistoryEntry.decode(record.payload()),
                    reader.moderates());
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }
}
