package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.commit.RoomCommitter;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.ArchivedMessage;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Retraction;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomHistory;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.store.StoreReader;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * An IQ request to a room, as a {@link RoomExtension} sees it. Its accessors return the current state of the room. The
 * callbacks passed to {@link #read} and {@link #change} may run more than once, because they are retried if this node
 * was behind the log or a concurrent change was committed first. They do not run if the room does not exist, or if it
 * is a meeting and the requester is not an occupant.
 */
public final class RoomQuery {
    /** Computes the response to a read-only request: the stanzas to send to the requester, with the IQ reply last. */
    public interface Reading {
        List<Stanza> read() throws RoomException;
    }

    /**
     * Carries out a request by adding writes to a pending change. It adds no writes if the room is already in the
     * requested state.
     */
    public interface Edit {
        void make(Change.Builder change) throws RoomException;
    }

    /**
     * Validates a request on the requester's event loop, and starts an asynchronous read of the archive store. The read
     * yields the stanzas for the requester, with the IQ reply last.
     */
    public interface StoreReading {
        CompletionStage<List<Stanza>> read() throws RoomException;
    }

    /**
     * The result of a successful check that a user may read the messages of a room.
     *
     * @param moderates whether the user may see the senders' real JIDs even if the room hides them from ordinary
     *     occupants
     */
    public record Reader(LiveRoom live, Room room, boolean moderates) {}

    private final RoomStore store;
    private final RoomCommitter committer;
    private final BareJid room;
    private final Iq iq;
    private final ConnectedPeer sender;
    private CompletionStage<Void> changed = CompletableFuture.completedFuture(null);

    RoomQuery(RoomStore store, RoomCommitter committer, BareJid room, Iq iq, ConnectedPeer sender) {
        this.store = store;
        this.committer = committer;
        this.room = room;
        this.iq = iq;
        this.sender = sender;
    }

    public Iq iq() {
        return iq;
    }

    public Element request() {
        return iq.children().get(0);
    }

    public BareJid room() {
        return room;
    }

    public Jid requester() {
        return RoomStanzaDispatcher.from(iq);
    }

    /** Returns the requester's occupant, or null if this session is not in the room. */
    public @Nullable Occupant occupant() {
        return store.at(room).occupantOf(store.sessionOf(iq, sender));
    }

    public Affiliation affiliation() throws RoomException {
        return existingRoom().affiliation(requester());
    }

    /** Returns an occupant's ID (XEP-0421). */
    public Element occupantId(Occupant occupant) throws RoomException {
        return OccupantIds.element(existingRoom().occupantId(occupant));
    }

    private Room existingRoom() throws RoomException {
        LiveRoom live = store.at(room);
        RoomException.when(
                store.rules(live).areMeetings() && occupant() == null,
                Condition.FORBIDDEN,
                "only occupants may query this room");
        return RoomPresenceHandler.room(live);
    }

    /** Returns the history that the requester would receive by joining, oldest first. */
    public List<ArchivedMessage> history() throws RoomException {
        Reader reader = reader();
        return new RoomHistory(store).archive(reader.live(), reader.room(), requester(), reader.moderates());
    }

    /** Reads the room's archive in the requester's turn, and charges the reads to the requester. */
    public <T> CompletionStage<T> readArchive(Function<StoreReader, CompletionStage<T>> reads) {
        return store.archive().read(sender, iq.footprint(), reads);
    }

    public RoomArchive archive() {
        return store.archive();
    }

    /**
     * Returns whether the room's messages are kept in the persistent archive store. If not, archive queries are
     * answered from the room's {@link #history}.
     */
    public boolean isArchived() {
        return store.archive().isEnabled(store.at(room));
    }

    /**
     * Checks that the requester may read the room's messages. Occupants may. Any other user may only if it could join
     * the room without a password, and the room is listed or knows it as a member or a recent sender. A stranger who guesses
     * the address of a hidden room must join it, which the occupants see.
     */
    public Reader reader() throws RoomException {
        Room existingRoom = existingRoom();
        Occupant inside = occupant();
        Affiliation affiliation = existingRoom.affiliation(requester());
        boolean free = affiliation == Affiliation.OWNER
                || (!existingRoom.locked() && existingRoom.config().password().isEmpty());
        boolean mayJoin = inside != null || (free && !store.hasRules(room.domain()));
        RoomException.when(
                !mayJoin || !existingRoom.admits(requester()),
                Condition.FORBIDDEN,
                "only users who may join this room may read its history");
        RoomException.when(
                inside == null
                        && !existingRoom.config().listed()
                        && !affiliation.atLeast(Affiliation.MEMBER)
                        && !new RoomHistory(store).hasMessageFrom(store.at(room), requester()),
                Condition.FORBIDDEN,
                "this room is hidden, so a user from outside cannot read its history; join it first");
        boolean moderates = inside == null ? affiliation.atLeast(Affiliation.ADMIN) : inside.role() == Role.MODERATOR;
        return new Reader(store.at(room), existingRoom, moderates);
    }

    /** Replies without changing the room. */
    public void read(Reading reading) {
        List<Stanza> answers = new ArrayList<>();
        RoomCommitter.Decision decision = () -> {
            existingRoom();
            answers.addAll(reading.read());
            return null;
        };
        committer.change(iq, sender, decision, () -> answers.forEach(each -> sender.deliver(each, null)));
    }

    /**
     * Answers the request with data that is read asynchronously from the archive store. The requester's later stanzas
     * do not wait for the read.
     */
    public void readStore(StoreReading reading) {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        RoomCommitter.Decision decision = () -> {
            existingRoom();
            CompletionStage<List<Stanza>> answers = reading.read();
            sender.pending(iq, answered);
            answers.whenComplete((stanzas, failed) -> sender.onLoop(() -> {
                answered.complete(null);
                if (failed == null) {
                    stanzas.forEach(each -> sender.deliver(each, null));
                } else {
                    committer.refuse(iq, sender, new RoomException(ArchiveResults.error(failed)));
                }
            }));
            return null;
        };
        committer.change(iq, sender, decision, () -> {});
    }

    /**
     * Looks up a message in the room's archive, and passes it to {@code task} on the requester's event loop. The task
     * receives null if the archive does not contain the message.
     */
    public void findArchived(String id, Consumer<@Nullable HistoryEntry> task) {
        LiveRoom live = store.at(room);
        if (!store.archive().isSupported(live)) {
            task.accept(null);
            return;
        }
        CompletableFuture<Void> found = new CompletableFuture<>();
        sender.deferAckUntil(found);
        sender.pending(iq, found);
        store.archive()
                .find(sender.principal(), live, id)
                .whenComplete((entry, failed) -> sender.runLater(() -> {
                    if (failed == null) {
                        task.accept(entry);
                    } else {
                        committer.refuse(iq, sender, new RoomException(ArchiveResults.error(failed)));
                    }
                    // The task may have started a change, which is part of this request.
                    changed.whenComplete((done, refused) -> found.complete(null));
                }));
    }

    /** Commits a change, and replies when every reachable node has applied it. */
    public void change(Edit edit) {
        changed = committer.changeForAll(
                iq, sender, store.at(room), () -> decide(edit), () -> sender.deliver(iq.result(), null));
    }

    private @Nullable Change decide(Edit edit) throws RoomException {
        // Write the room's row unchanged, so that the commit fails if the room is concurrently deleted or its owners
        // change.
        Change.Builder change = Change.of();
        store.put(change, store.at(room), existingRoom());
        edit.make(change);
        Change all = change.build();
        return all.ops().size() == 1 ? null : all;
    }

    /**
     * Refuses anonymous users and guests. {@code action} is appended to the error text "only users with a permanent
     * account may".
     */
    public void requireAccount(String action) throws RoomException {
        store.limits().requireAccount(requester(), action);
    }

    /** Adds a notification that makes all occupants read the room's information again (status code 104). */
    public void reconfigured(Change.Builder change) {
        store.publish(change, store.at(room), List.of(new RoomEvent.Reconfigured(List.of(104))));
    }

    /**
     * Adds writes to {@code change} that remove a message from the history and the archive, and that notify all
     * occupants.
     *
     * @param archived the result of {@link #findArchived}
     */
    public void retract(Change.Builder change, Retraction retraction, @Nullable HistoryEntry archived)
            throws RoomException {
        new RoomHistory(store).retract(change, store.at(room), existingRoom(), retraction, archived);
    }
}
