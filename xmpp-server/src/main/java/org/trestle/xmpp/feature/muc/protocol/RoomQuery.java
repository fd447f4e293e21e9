package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.commit.RoomWork;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Archived;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Retraction;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomHistory;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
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
        List<Stanza> read() throws Refused;
    }

    /** Adds the writes of the request. It adds none if the room is already in the requested state. */
    public interface Edit {
        void make(Change.Builder change) throws Refused;
    }

    private final RoomBook book;
    private final RoomWork work;
    private final BareJid room;
    private final Iq iq;
    private final Endpoint sender;

    RoomQuery(RoomBook book, RoomWork work, BareJid room, Iq iq, Endpoint sender) {
        this.book = book;
        this.work = work;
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

    public Jid asker() {
        return RoomRequests.from(iq);
    }

    /** Returns the requester's occupant, or null if this session is not in the room. */
    public @Nullable Occupant occupant() {
        return book.at(room).with(sender.id());
    }

    public Affiliation affiliation() throws Refused {
        return known().affiliation(asker());
    }

    /** Returns the requester's occupant ID (XEP-0421). */
    public Element occupantId() throws Refused {
        return OccupantIds.element(known().idOf(asker()));
    }

    private Room known() throws Refused {
        LiveRoom live = book.at(room);
        Refused.when(
                book.rules(live).areMeetings() && occupant() == null,
                Condition.FORBIDDEN,
                "only occupants may query this room");
        return RoomEntry.room(live);
    }

    /**
     * Returns the history that the requester would receive by joining, oldest first. A user outside the room is refused
     * unless its JID alone would admit it.
     */
    public List<Archived> history() throws Refused {
        Room known = known();
        Occupant inside = occupant();
        Affiliation affiliation = known.affiliation(asker());
        boolean free = affiliation == Affiliation.OWNER
                || (!known.locked() && known.config().password().isEmpty());
        boolean getsIn = inside != null || (free && !book.hasRules(room.domain()));
        Refused.when(
                !getsIn || !known.admits(asker()),
                Condition.FORBIDDEN,
                "only users who may join this room may read its history");
        boolean moderates = inside == null ? affiliation.atLeast(Affiliation.ADMIN) : inside.role() == Role.MODERATOR;
        return new RoomHistory(book).archive(book.at(room), known, asker(), moderates);
    }

    /** Replies without changing the room. */
    public void read(Reading reading) {
        List<Stanza> answers = new ArrayList<>();
        RoomWork.Decision decision = () -> {
            known();
            answers.addAll(reading.read());
            return null;
        };
        work.change(iq, sender, decision, () -> answers.forEach(each -> sender.deliver(each, null)));
    }

    /** Commits a change, and replies when every reachable node has applied it. */
    public void change(Edit edit) {
        work.changeForAll(iq, sender, () -> decide(edit), () -> sender.deliver(iq.result(), null));
    }

    private @Nullable Change decide(Edit edit) throws Refused {
        // Rewriting the unchanged room makes the change conditional on the room still existing with the same owners.
        Change.Builder change = Change.of();
        book.put(change, book.at(room), known());
        edit.make(change);
        Change all = change.build();
        return all.ops().size() == 1 ? null : all;
    }

    /** Refuses anonymous users and guests; {@code action} completes "only users with a permanent account may". */
    public void requireAccount(String action) throws Refused {
        book.limits().requireAccount(asker(), action);
    }

    /** Adds a notification that makes all occupants read the room's information again (status code 104). */
    public void reconfigured(Change.Builder change) {
        book.tell(change, book.at(room), List.of(new RoomEvent.Reconfigured(List.of(104))));
    }

    /** Adds the removal of a message from the history, and the notification of all occupants. */
    public void retract(Change.Builder change, Retraction retraction) throws Refused {
        new RoomHistory(book).retract(change, book.at(room), retraction);
    }
}
