package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;
import org.trestle.xmpp.archive.ArchiveRules;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ForwardedSource;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;

/**
 * Handles groupchat messages, private messages, invitations and subject changes (XEP-0045 7.4, 7.5, 7.8, 8.1).
 *
 * <p>Chat states and {@code no-store} messages go through the log too, because it gives all occupants one order, and holds what a failed node
 * has not sent.
 */
final class RoomMessageHandler {
    private static final String HINTS = "urn:xmpp:hints";

    private final RoomStore store;
    private final InviteAndAffiliationMessages notices;
    private final StanzaRouter router;
    private final MeetingChatEdits edits;

    RoomMessageHandler(RoomStore store, InviteAndAffiliationMessages notices, StanzaRouter router) {
        this.store = store;
        this.notices = notices;
        this.router = router;
        this.edits = new MeetingChatEdits(store);
    }

    private static Occupant sender(LiveRoom live, String session) throws RoomException {
        Occupant sender = live.occupantOf(session);
        if (sender == null) {
            throw new RoomException(RoomPresenceHandler.notAnOccupant());
        }
        return sender;
    }

    /**
     * Returns whether a message unlocks its room. Some clients, such as Dino, never submit the initial configuration
     * (XEP-0045 10.1). An owner who writes in a locked room or invites a user to it therefore accepts the defaults.
     */
    static boolean unlocks(LiveRoom live, Message message) {
        Room room = live.room();
        if (room == null || !room.locked()) {
            return false;
        }
        Element x = message.child("x", MucElements.USER);
        boolean usesRoom = message.type() == Message.Type.GROUPCHAT
                ? belongsInHistory(message.content())
                : x != null && x.child("invite", MucElements.USER) != null;
        return usesRoom && room.affiliation(RoomStanzaDispatcher.from(message)) == Affiliation.OWNER;
    }

    /** Returns the change that unlocks a room, or null if the message does not {@linkplain #unlocks unlock} it. */
    @Nullable
    Change unlock(LiveRoom live, Message message) throws RoomException {
        if (!unlocks(live, message)) {
            return null;
        }
        Room room = RoomPresenceHandler.room(live);
        Change.Builder change = Change.of();
        store.put(change, live, room.with(room.config()));
        return change.build();
    }

    /**
     * Handles a groupchat message.
     *
     * @param number its sequence number in the sender's session
     * @param resumable whether the sender may send the message again after a failover
     * @param serverStream the message's number in another server's stream, or null
     */
    Change groupchat(
            LiveRoom live,
            Message message,
            String session,
            Principal principal,
            int number,
            boolean resumable,
            @Nullable StreamPosition serverStream,
            long now)
            throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        Occupant sender = sender(live, session);
        RoomException.when(
                sender.role() == Role.VISITOR,
                Condition.FORBIDDEN,
                "only occupants with voice may send messages to this room");
        RoomException.ifPresent(store.rules(live).checkMessage(live.address(), sender, message));
        byte[] content = MucElements.sanitizedContent(message);
        String id = message.id();
        String lang = message.lang();
        GroupMessage event = new GroupMessage(
                sender.nick(),
                session,
                live.occupantId(room, sender),
                id == null ? "" : id,
                lang == null ? "" : lang,
                content,
                now);
        Change.Builder change = Change.of();
        RoomEventSourceStanza origin = new RoomEventSourceStanza("", "", number);
        if (MucElements.isSubject(message)) {
            RoomException.when(
                    sender.role() != Role.MODERATOR && !room.config().allowSubjectChange(),
                    Condition.FORBIDDEN,
                    "only moderators may change the subject of this room");
            store.limits().checkSubject(live, sender.jid(), content);
            // Rewrite the sender's occupant row unchanged, so that the subject change is retried if the sender
            // concurrently leaves or loses its role.
            store.put(change, live, sender, sender.version());
            byte[] later = MucElements.with(
                            content, OccupantIds.element(event.occupant()), MucElements.delay(live.address(), now))
                    .bytes();
            store.put(change, live, room.with(new Room.Subject(sender.nick(), later, now)));
            // The subject change is not added to the history, because joining users receive the current subject
            // separately.
            store.publish(change, live, List.of(event), origin);
            return change.build();
        }
        HistoryEntry entry =
                new HistoryEntry(event, sender.jid().toString(), room.config().nonAnonymous(), null);
        boolean isArchived = store.archive().isEnabled(live) && ArchiveRules.isArchivable(message.content());
        if (isArchived) {
            entry = store.archive().add(change, live, entry, principal);
        }
        if (resumable && (!isArchived || RoomArchive.isAtomic(entry))) {
            // Two nodes may commit the message, and must agree on whether it is in the log.
            ArchiveDeduplicationTable.requireNew(
                    change, sender.jid(), sender.peerSession(), ArchiveDeduplicationTable.ROOMS, number);
        }
        if (serverStream != null && RoomArchive.isAtomic(entry)) {
            ArchiveDeduplicationTable.requireNewOnStream(
                    change, ArchiveDeduplicationTable.ROOMS + serverStream.sequenceId(), serverStream.sequenceNumber());
        }
        if (belongsInHistory(message.content())) {
            store.publishMessage(change, live, entry, origin);
        } else {
            store.publishArchived(change, live, entry, origin);
        }
        if (store.rules(live).areMeetings()) {
            edits.apply(change, live, sender, message);
        }
        return change.build();
    }

    /**
     * Returns whether a message is stored in the room's history. It must have a body, encrypted content or a
     * {@code store} hint, and must not have a {@code no-store} hint (XEP-0334).
     */
    private static boolean belongsInHistory(Payload content) {
        return !content.hasChild("no-store", HINTS)
                && (content.hasChild("body", Namespaces.CLIENT)
                        || content.hasChild("encryption", "urn:xmpp:eme:0")
                        || content.hasChild("store", HINTS));
    }

    /** Forwards a private message to an occupant, marked as coming through the room. */
    void privateMessage(LiveRoom live, Message message, ConnectedPeer from, String nick) throws RoomException {
        RoomException.when(
                message.type() == Message.Type.GROUPCHAT,
                Condition.BAD_REQUEST,
                "a private message must not have the type groupchat");
        Room room = RoomPresenceHandler.room(live);
        Occupant sender = sender(live, store.sessionOf(message, from));
        RoomException.when(
                !room.privacy().allowsPrivateMessages(sender.role()),
                Condition.FORBIDDEN,
                "you are not allowed to send private messages in this room");
        List<Occupant> receivers = live.sessions(nick);
        receivers = receivers.stream()
                .filter(each -> store.rules(live).sees(live.address(), each.jid(), sender.jid()))
                .toList();
        RoomException.when(receivers.isEmpty(), Condition.ITEM_NOT_FOUND, "no occupant has this nickname");
        Payload content = MucElements.with(
                MucElements.sanitizedContent(message),
                Element.of("x", MucElements.USER).build(),
                OccupantIds.element(room.occupantId(sender)));
        int index = 0;
        for (Occupant each : receivers) {
            RoomException.ifPresent(router.routeOnBehalfOf(
                    sender.jid(),
                    new Message(
                            message.type(),
                            each.jid(),
                            live.occupantJid(sender.nick()),
                            message.id(),
                            message.lang(),
                            content),
                    ForwardedSource.of(from, index++)));
        }
    }

    /**
     * Handles mediated invitations and declines (XEP-0045 7.8.2). In a members-only room, an invitee without an
     * affiliation becomes a member.
     */
    @Nullable
    Change invite(LiveRoom live, Message message, Element x, String session, List<Message> outgoing)
            throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        Element declined = x.child("decline", MucElements.USER);
        if (declined != null) {
            notices.decline(live, room, RoomStanzaDispatcher.from(message), declined)
                    .ifPresent(outgoing::add);
            return null;
        }
        Jid from = RoomStanzaDispatcher.from(message);
        boolean isAdmin = room.affiliation(from).atLeast(Affiliation.ADMIN);
        // Administrators may always invite, even from outside the room. Other occupants may not invite to a meeting
        // whose lobby is on (a members-only meeting), because the invitee would bypass the lobby.
        Occupant sender = isAdmin ? live.occupantOf(session) : sender(live, session);
        boolean hasLobby = room.config().membersOnly() && store.rules(live).areMeetings();
        RoomException.when(
                !isAdmin && (!room.config().allowInvites() || hasLobby),
                Condition.FORBIDDEN,
                "only administrators and owners may invite users to this room");
        Set<String> members = new LinkedHashSet<>();
        List<RoomEvent> event = new ArrayList<>();
        for (Element invite : x.children()) {
            Jid to = invite.is("invite", MucElements.USER) ? Jid.parse(String.valueOf(invite.attribute("to"))) : null;
            RoomException.when(
                    to == null, Condition.JID_MALFORMED, "an invitation must contain the JID of the invitee");
            if (to != null) {
                if (room.config().membersOnly() && room.affiliation(to) == Affiliation.NONE) {
                    members.add(to.bare().toString());
                }
                outgoing.add(notices.invitation(live, room, from, invite, to));
                if (sender != null) {
                    store.rules(live)
                            .onInvited(live.address(), to)
                            .forEach(each -> event.add(RoomEvent.notification(room, sender, each)));
                }
            }
        }
        boolean more = !members.isEmpty();
        Change.Builder change = Change.of();
        if (more) {
            RoomLimits.affiliations(room.affiliations().size() + members.size());
            Room now = room.with(members, Affiliation.MEMBER);
            store.limits().checkAffiliations(live, from, room, now);
            store.put(change, live, now);
            event.addAll(notices.announcements(live, room, now));
        }
        if (!event.isEmpty()) {
            store.publish(change, live, event);
        }
        return more || !event.isEmpty() ? change.build() : null;
    }
}
