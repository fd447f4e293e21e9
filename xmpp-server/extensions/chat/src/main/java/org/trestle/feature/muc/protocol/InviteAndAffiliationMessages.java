package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.AffiliationAnnouncements;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.SpoofedElementFilters;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ForwardedSource;
import org.trestle.xmpp.endpoint.StanzaRouter;

/**
 * Builds the messages that a room sends to users outside it: invitations, declines and affiliation notices (XEP-0045
 * 7.8.2, 9.5, status code 101).
 */
final class InviteAndAffiliationMessages {

    private final RoomStore store;
    private final List<RoomExtension> extensions;

    InviteAndAffiliationMessages(RoomStore store, List<RoomExtension> extensions) {
        this.store = store;
        this.extensions = extensions;
    }

    /**
     * Returns the messages that tell users outside the room that their affiliation has changed. The list is empty for a
     * Jitsi meeting, because the lobby service sends a meeting's invitations.
     */
    List<Message> affiliations(LiveRoom live, Room before, Room now, Jid by) {
        List<Message> messages = new ArrayList<>();
        if (store.rules(live).areMeetings()) {
            return messages;
        }
        for (String account : AffiliationAnnouncements.absentWithNewAffiliation(before, now, live.occupants())) {
            if (Jid.of(account) instanceof BareJid to) {
                messages.add(notice(live, to, now.affiliation(to)));
                if (now.config().membersOnly()
                        && now.admits(to)
                        && !before.affiliation(to).atLeast(Affiliation.MEMBER)) {
                    messages.add(invitation(
                            live,
                            now,
                            by,
                            Element.of("invite", MucElements.USER).build(),
                            to));
                }
            }
        }
        return messages;
    }

    /** Returns the {@link AffiliationAnnouncements} for a change. A meeting has none. */
    List<RoomEvent> announcements(LiveRoom live, Room before, Room now) {
        return store.rules(live).areMeetings()
                ? List.of()
                : AffiliationAnnouncements.of(
                        now, AffiliationAnnouncements.absentWithNewAffiliation(before, now, live.occupants()));
    }

    /**
     * Sends the messages that the room has generated for a request. Returns the first error for the requester, or null if
     * there is none.
     *
     * @param commits receives the commits that archive invitations for their recipients
     */
    static @Nullable StanzaError send(
            StanzaRouter router,
            Stanza request,
            ConnectedPeer sender,
            List<Message> messages,
            Consumer<CompletionStage<?>> commits) {
        StanzaError first = null;
        for (Message message : messages) {
            StanzaError error = router.routeOnBehalfOf(
                    RoomStanzaDispatcher.from(request),
                    onBehalfOf(sender, message),
                    isInvitation(message) ? ForwardedSource.unnumbered(sender, commits) : null);
            first = first == null ? error : first;
        }
        return first;
    }

    private static boolean isInvitation(Message message) {
        Element x = message.child("x", MucElements.USER);
        return x != null && x.child("invite", MucElements.USER) != null;
    }

    /**
     * Prepares a message that the room sends on behalf of {@code sender}. If the sender is an anonymous user or a
     * guest, a {@code no-store} hint (XEP-0334) is added, so that the message cannot use up the recipient's quota for
     * offline messages.
     */
    private static Message onBehalfOf(ConnectedPeer sender, Message message) {
        if (sender.priority() != Priority.ANONYMOUS) {
            return message;
        }
        Payload content = MucElements.with(
                message.payload(), Element.of("no-store", "urn:xmpp:hints").build());
        return new Message(message.type(), message.to(), message.from(), message.id(), message.lang(), content);
    }

    private static Message notice(LiveRoom live, BareJid to, Affiliation affiliation) {
        Element item = Element.of("item", MucElements.USER)
                .attribute("affiliation", affiliation.value())
                .attribute("role", Role.NONE.value())
                .attribute("jid", to.toString())
                .build();
        return Message.of(Message.Type.NORMAL, live.address(), to, MucElements.user(item, List.of(101), null));
    }

    Message invitation(LiveRoom live, Room room, Jid from, Element invite, Jid to) {
        Element.Builder forwarded = forwarded(live, invite, visibleAddress(live, room, from, to));
        Element.Builder x = Element.of("x", MucElements.USER).child(forwarded.build());
        // A user who is admitted from a meeting's lobby needs no password, and could use it to return after a kick.
        String password =
                room.config().password().isEmpty() || store.rules(live).areMeetings()
                        ? null
                        : room.config().password();
        if (password != null) {
            x.child("password", password);
        }
        List<Element> content = new ArrayList<>(List.of(x.build()));
        extensions.forEach(each -> content.addAll(each.invitation(live.address(), invite, password)));
        return Message.of(Message.Type.NORMAL, live.address(), to, content.toArray(Element[]::new));
    }

    /**
     * Builds the message that tells the inviter that an invitation was declined (XEP-0045 7.8.2). The result is empty
     * if the inviter is not in the room.
     */
    Optional<Message> decline(LiveRoom live, Room room, Jid from, Element decline) throws RoomException {
        Jid to = RoomException.ifNull(
                Jid.parse(String.valueOf(decline.attribute("to"))),
                Condition.JID_MALFORMED,
                "a decline must contain the JID of the inviter");
        boolean byNickname = to.bare().equals(live.address());
        return live.occupants().stream()
                .filter(each -> byNickname
                        ? each.nick().equals(to.resource()) && room.admits(from)
                        : each.jid().bare().equals(to.bare()))
                .findFirst()
                .map(inviter -> {
                    // Name the invitee by its real JID, which the inviter already knows. Using the occupant JID would
                    // reveal the invitee's nickname.
                    Element x = Element.of("x", MucElements.USER)
                            .child(forwarded(live, decline, from.bare()).build())
                            .build();
                    return Message.of(Message.Type.NORMAL, live.address(), byNickname ? inviter.jid() : to, x);
                });
    }

    /**
     * Returns the address under which {@code user} is shown to {@code recipient}. This is the real JID if the recipient
     * may see it. Otherwise it is the user's occupant JID, or the room's JID if the user is not in the room.
     */
    private static Jid visibleAddress(LiveRoom live, Room room, Jid user, Jid recipient) {
        if (room.config().nonAnonymous() || room.affiliation(recipient).atLeast(Affiliation.ADMIN)) {
            return user.bare();
        }
        for (Occupant each : live.occupants()) {
            if (each.jid().bare().equals(user.bare())) {
                return live.occupantJid(each.nick());
            }
        }
        return live.address();
    }

    /**
     * Copies an {@code invite} or {@code decline} element for forwarding, without the elements that only the room may
     * add.
     */
    private static Element.Builder forwarded(LiveRoom live, Element original, Jid from) {
        Element.Builder forwarded =
                Element.of(original.name(), MucElements.USER).attribute("from", from.toString());
        ElementFilter reserved = SpoofedElementFilters.ofRoom(live.address());
        original.children().stream().filter(child -> !reserved.isIn(child)).forEach(forwarded::child);
        return forwarded;
    }
}
