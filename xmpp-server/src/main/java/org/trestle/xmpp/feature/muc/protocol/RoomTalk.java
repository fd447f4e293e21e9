package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Kept;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Origin;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Said;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomLimits;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/** Handles groupchat messages, private messages, invitations and subject changes (XEP-0045 7.4, 7.5, 7.8, 8.1). */
final class RoomTalk {
    private static final String HINTS = "urn:xmpp:hints";

    private final RoomBook book;
    private final RoomLetters letters;
    private final Switchboard switchboard;

    RoomTalk(RoomBook book, RoomLetters letters, Switchboard switchboard) {
        this.book = book;
        this.letters = letters;
        this.switchboard = switchboard;
    }

    private static Occupant sender(LiveRoom live, String session) throws Refused {
        Occupant sender = live.with(session);
        if (sender == null) {
            throw new Refused(RoomEntry.notHere());
        }
        return sender;
    }

    /** Handles a groupchat message. {@code number} is its sequence number in the sender's session. */
    Change toAll(LiveRoom live, Message message, String session, int number, long now) throws Refused {
        Room room = RoomEntry.room(live);
        Occupant sender = sender(live, session);
        Refused.when(
                sender.role() == Role.VISITOR,
                Condition.FORBIDDEN,
                "only occupants with voice may send messages to this room");
        byte[] content = Muc.cleaned(message);
        String id = message.id();
        String lang = message.lang();
        Said said = new Said(
                sender.nick(),
                session,
                live.idOfSpeaker(room, sender.jid()),
                id == null ? "" : id,
                lang == null ? "" : lang,
                content,
                now);
        Change.Builder change = Change.of();
        Origin origin = new Origin("", "", number);
        if (Muc.isSubject(message)) {
            Refused.when(
                    sender.role() != Role.MODERATOR && !room.config().subjects(),
                    Condition.FORBIDDEN,
                    "only moderators may change the subject of this room");
            book.limits().checkSubject(live, sender.jid(), content);
            book.put(change, live, sender, sender.version()); // Conflicts with a concurrent change of the sender.
            byte[] later = Muc.with(content, OccupantIds.element(said.occupant()), Muc.delay(live.address(), now))
                    .bytes();
            book.put(change, live, room.with(new Room.Subject(sender.nick(), later, now)));
            book.tell(change, live, List.of(said), origin); // Joining users get the subject after the history.
        } else if (isRead(message.content())) {
            book.say(
                    change,
                    live,
                    new Kept(said, sender.jid().toString(), room.config().open(), null),
                    origin);
        } else {
            book.tell(change, live, List.of(said), origin);
        }
        return change.build();
    }

    /**
     * Returns whether a message belongs in the history: it has a body, is encrypted or has a store hint, and has no
     * no-store hint (XEP-0334).
     */
    private static boolean isRead(Payload content) {
        return !content.hasChild("no-store", HINTS)
                && (content.hasChild("body", Namespaces.CLIENT)
                        || content.hasChild("encryption", "urn:xmpp:eme:0")
                        || content.hasChild("store", HINTS));
    }

    /** Forwards a private message to an occupant, marked as coming through the room. */
    void toOne(LiveRoom live, Message message, String session, String nick) throws Refused {
        Refused.when(
                message.type() == Message.Type.GROUPCHAT,
                Condition.BAD_REQUEST,
                "a private message must not have the type groupchat");
        Room room = RoomEntry.room(live);
        Occupant sender = sender(live, session);
        Refused.when(
                !room.privacy().letsWhisper(sender.role()),
                Condition.FORBIDDEN,
                "you are not allowed to send private messages in this room");
        List<Occupant> receivers = live.sessions(nick);
        receivers = receivers.stream()
                .filter(each -> book.rules(live).sees(live.address(), each.jid(), sender.jid()))
                .toList();
        Refused.when(receivers.isEmpty(), Condition.ITEM_NOT_FOUND, "no occupant has this nickname");
        Payload content = Muc.with(
                Muc.cleaned(message), Element.of("x", Muc.USER).build(), OccupantIds.element(room.idOf(sender.jid())));
        for (Occupant each : receivers) {
            switchboard.route(
                    new Message(
                            message.type(), each.jid(), live.of(sender.nick()), message.id(), message.lang(), content),
                    null);
        }
    }

    /**
     * Handles mediated invitations and declines (XEP-0045 7.8.2). In a members-only room, an invitee without an
     * affiliation becomes a member.
     */
    @Nullable
    Change invite(LiveRoom live, Message message, Element x, String session, List<Message> afterwards) throws Refused {
        Room room = RoomEntry.room(live);
        Element declined = x.child("decline", Muc.USER);
        if (declined != null) {
            letters.decline(live, room, RoomRequests.from(message), declined).ifPresent(afterwards::add);
            return null;
        }
        Jid from = RoomRequests.from(message);
        boolean runs = room.affiliation(from).atLeast(Affiliation.ADMIN);
        Occupant sender =
                runs ? live.with(session) : sender(live, session); // An administrator need not be in the room.
        Refused.when(
                !runs && (!room.config().invites() || room.config().membersOnly()),
                Condition.FORBIDDEN,
                "only administrators and owners may invite users to this room");
        Set<String> members = new LinkedHashSet<>();
        List<RoomEvent> said = new ArrayList<>();
        for (Element invite : x.children()) {
            Jid to = invite.is("invite", Muc.USER) ? Jid.parse(String.valueOf(invite.attribute("to"))) : null;
            Refused.when(to == null, Condition.JID_MALFORMED, "an invitation must contain the JID of the invitee");
            if (to != null) {
                if (room.config().membersOnly() && room.affiliation(to) == Affiliation.NONE) {
                    members.add(to.bare().toString());
                }
                afterwards.add(letters.invitation(live, room, from, invite, to));
                if (sender != null) {
                    book.rules(live)
                            .invited(live.address(), to)
                            .forEach(each -> said.add(RoomEvent.said(room, sender, each)));
                }
            }
        }
        boolean more = !members.isEmpty();
        Change.Builder change = Change.of();
        if (more) {
            RoomLimits.affiliations(room.affiliations().size() + members.size());
            Room now = room.with(members, Affiliation.MEMBER);
            book.limits().checkAffiliations(live, from, room, now);
            book.put(change, live, now);
        }
        if (!said.isEmpty()) {
            book.tell(change, live, said);
        }
        return more || !said.isEmpty() ? change.build() : null;
    }
}
