package org.trestle.xmpp.feature.muc;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * A request to a room, for a {@link RoomExtension}. What it tells is the room as it is now: a reading or an edit is done again when
 * this node was behind, or somebody else was faster. Neither is done for a room that is not there, or for a meeting that the asker is
 * not in.
 */
public final class RoomQuery {
    /** Makes what the asker gets, the answer last. */
    public interface Reading {
        List<Stanza> read() throws Refused;
    }

    /** Says what is to be written; nothing when all is as it was asked for. */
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

    /** The asker; null when he is not in the room with this session. */
    public @Nullable Occupant occupant() {
        return book.at(room).with(sender.id());
    }

    public Affiliation affiliation() throws Refused {
        return known().affiliation(asker());
    }

    /** The asker's (XEP-0421). */
    public Element occupantId() throws Refused {
        return OccupantIds.element(known().idOf(asker()));
    }

    private Room known() throws Refused {
        LiveRoom live = book.at(room);
        Refused.when(
                book.rules(live).areMeetings() && occupant() == null,
                Condition.FORBIDDEN,
                "only those in this room learn of it");
        return RoomEntry.room(live);
    }

    /** What the asker would read by entering, the oldest first; refused when it takes more than his address to get in. */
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
                "only those who get into this room read what was said in it");
        boolean moderates = inside == null ? affiliation.atLeast(Affiliation.ADMIN) : inside.role() == Role.MODERATOR;
        return new RoomHistory(book).archive(book.at(room), known, asker(), moderates);
    }

    /** Answers without a change. */
    public void read(Reading reading) {
        List<Stanza> answers = new ArrayList<>();
        RoomWork.Decision decision = () -> {
            known();
            answers.addAll(reading.read());
            return null;
        };
        work.change(iq, sender, decision, () -> answers.forEach(each -> sender.deliver(each, null)));
    }

    /** Answers when every node that can be reached goes by the change. */
    public void change(Edit edit) {
        work.changeForAll(iq, sender, () -> decide(edit), () -> sender.deliver(iq.result(), null));
    }

    private @Nullable Change decide(Edit edit) throws Refused {
        // The room is written as it is: the change counts only while it is there, and has the same owners.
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

    /** With this change all read again what the room says of itself (status 104). */
    public void reconfigured(Change.Builder change) {
        book.tell(change, book.at(room), List.of(new RoomEvent.Reconfigured(List.of(104))));
    }

    /** With this change a message leaves the history, and all are told. */
    public void retract(Change.Builder change, Retraction retraction) throws Refused {
        new RoomHistory(book).retract(change, book.at(room), retraction);
    }
}
