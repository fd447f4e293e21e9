package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.feature.muc.commit.RoomCommitter;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.ArchivedMessage;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Retraction;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomException;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.feature.muc.store.RoomHistory;
import org.trestle.xmpp.feature.muc.store.RoomStore;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * An IQ request to a room, as a {@link RoomExtension} sees it. Its accessors return the current state of the room, and
 * a read or an edit is retried if this node was behind or a concurrent change came first. Neither runs if the room does
 * not exist, or if it is a meeting that the requester is not in.
 */
public final class RoomQuery {
    /** Produces the stanzas for the requester, with the IQ reply last. */
    public interface Reading {
        List<Stanza> read() throws RoomException;
    }

    /** Adds the writes of the request. It adds none if the room is already in the requested state. */
    public interface Edit {
        void make(Change.Builder change) throws RoomException;
    }

    private final RoomStore store;
    private final RoomCommitter committer;
    private final BareJid room;
    private final Iq iq;
    private final Endpoint sender;

    RoomQuery(RoomStore store, RoomCommitter committer, BareJid room, Iq iq, Endpoint sender) {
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
        return store.at(room).occupantOf(sender.id());
    }

    public Affiliation affiliation() throws RoomException {
        return existingRoom().affiliation(requester());
    }

    /** Returns the requester's occupant ID (XEP-0421). */
    public Element occupantId() throws RoomException {
        return OccupantIds.element(existingRoom().occupantId(requester()));
    }

    private Room existingRoom() throws RoomException {
        LiveRoom live = store.at(room);
        RoomException.when(
                store.rules(live).areMeetings() && occupant() == null,
                Condition.FORBIDDEN,
                "only occupants may query this room");
        return RoomPresenceHandler.room(live);
    }

    /**
     * Returns the history that the requester would receive by joining, oldest first. A user who is not in the room is
     * refused unless it could join on the strength of its JID alone, without a password.
     */
    public List<ArchivedMessage> history() throws RoomException {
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
        boolean moderates = inside == null ? affiliation.atLeast(Affiliation.ADMIN) : inside.role() == Role.MODERATOR;
        return new RoomHistory(store).archive(store.at(room), existingRoom, requester(), moderates);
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

    /** Commits a change, and replies when every reachable node has applied it. */
    public void change(Edit edit) {
        committer.changeForAll(iq, sender, () -> decide(edit), () -> sender.deliver(iq.result(), null));
    }

    private @Nullable Change decide(Edit edit) throws RoomException {
        // Rewriting the unchanged room makes the change conditional on the room still existing with the same owners.
        Change.Builder change = Change.of();
        store.put(change, store.at(room), existingRoom());
        edit.make(change);
        Change all = change.build();
        return all.ops().size() == 1 ? null : all;
    }

    /** Refuses anonymous users and guests; {@code action} completes "only users with a permanent account may". */
    public void requireAccount(String action) throws RoomException {
        store.limits().requireAccount(requester(), action);
    }

    /** Adds a notification that makes all occupants read the room's information again (status code 104). */
    public void reconfigured(Change.Builder change) {
        store.publish(change, store.at(room), List.of(new RoomEvent.Reconfigured(List.of(104))));
    }

    /** Adds the removal of a message from the history, and the notification of all occupants. */
    public void retract(Change.Builder change, Retraction retraction) throws RoomException {
        new RoomHistory(store).retract(change, store.at(room), retraction);
    }
}
