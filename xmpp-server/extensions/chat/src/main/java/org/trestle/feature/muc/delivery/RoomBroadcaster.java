package org.trestle.feature.muc.delivery;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.delivery.RoomDelivery.StanzaFactory;
import org.trestle.feature.muc.delivery.RoomDelivery.Urgency;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantPresenceCache;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomEvent.Joined;
import org.trestle.feature.muc.model.RoomEvent.Left;
import org.trestle.feature.muc.model.RoomEvent.PresenceChanged;
import org.trestle.feature.muc.model.RoomEvent.Reason;
import org.trestle.feature.muc.model.RoomEvent.Reconfigured;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.store.RoomHistory;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.route.RouteHooks;

/**
 * Turns committed room events into stanzas for the occupants that this node serves. Runs on the thread that applies the
 * log, which only builds the stanzas; {@link RoomDelivery} passes them to the event loops for writing.
 */
public final class RoomBroadcaster {
    private static final String NOT_RENAMED = "";

    /**
     * The status codes of an involuntary removal: ban, kick, loss of membership, service shutdown and error (XEP-0045
     * 15.6.2).
     */
    private static final Set<Integer> EXPELLED = Set.of(301, 307, 321, 322, 332, 333);

    private final RoomStore store;
    private final RoomHistory history;

    private final RoomDelivery delivery;

    public RoomBroadcaster(RoomStore store, Endpoints endpoints, RouteHooks hooks, DeliveryServices services) {
        this.store = store;
        this.history = new RoomHistory(store);

        this.delivery = new RoomDelivery(endpoints, hooks, services);
    }

    public void broadcast(LiveRoom live, Row row) {
        broadcastEvents(live, row);
        if (live.room() == null) {
            store.listeners(each -> each.onDestroyed(live.address()));
        }
    }

    private void broadcastEvents(LiveRoom live, Row row) {
        delivery.entry(row.version());
        ReplicatedRoomEventBatch broadcastEvents = ReplicatedRoomEventBatch.decode(row.value());
        RoomEventSourceStanza origin = broadcastEvents.origin();
        if (origin.number() != 0 && !broadcastEvents.events().isEmpty()) {
            recordPresence(live, broadcastEvents.events().get(0), origin.number());
        }
        for (RoomEvent event : broadcastEvents.events()) {
            delivery.nextEvent();
            switch (event) {
                case GroupMessage groupMessage ->
                    groupMessage(live, groupMessage, row, origin.number(), broadcastEvents.archiveId());
                case Joined joined -> joined(live, joined, origin);
                case PresenceChanged changed -> changed(live, changed, origin);
                case Left left -> left(live, left, origin);
                case Reconfigured now -> {
                    Payload content = Payload.of(MucElements.user(null, now.codes(), null));
                    delivery.all(
                            live,
                            to -> new Message(Message.Type.GROUPCHAT, to.jid(), live.address(), null, null, content));
                }
            }
        }
        for (String nick : live.visibilityChanges()) {
            delivery.nextEvent();
            visibilityChanged(live, nick);
        }
    }

    // The following methods handle message events.

    private void groupMessage(LiveRoom live, GroupMessage groupMessage, Row row, int number, String archiveId) {
        if (ConnectorSessions.isSession(groupMessage.session()) && live.occupantOf(groupMessage.session()) != null) {
            live.sessionMoved(
                    groupMessage.session()); // A connector changes its sending connection without a log entry.
        }
        if (!live.recordMessage(groupMessage, number)) {
            store.rejectedMessages().hide(row);
            store.archive().remove(live, archiveId);
            return;
        }
        Occupant occupant = groupMessage.nick().isEmpty() ? null : live.occupantOf(groupMessage.session());
        boolean permitted = groupMessage.nick().isEmpty() || groupMessage.mayBeSentBy(occupant);
        // If the sender was not permitted to send the message, hide it from the history and remove it from the archive.
        // Exception: a message without a sender session was restored from a backup, and stays in the archive.
        if (!permitted
                && store.rejectedMessages().hideIfCertain(live, row, groupMessage)
                && !groupMessage.session().isEmpty()) {
            store.archive().remove(live, archiveId);
        }
        if (live.room() == null || !permitted) {
            bounce(live, groupMessage, occupant);
            return;
        }
        history.noteMessage(live, row, archiveId);
        Room room = live.room();
        if (occupant != null
                && room != null
                && room.config().persistent()
                && delivery.endpointOf(occupant.session()) != null) {
            store.listeners(each -> each.onMessage(live.address(), occupant, groupMessage.content()));
        }
        RoomRules rules = store.rules(live);
        if (!rules.areMeetings() && !delivery.hasAudience(live)) {
            return;
        }
        Message message = history.liveMessage(live, groupMessage, row, archiveId);
        if (live.isLarge()) {
            message.prepareBroadcast();
        }
        StanzaFactory presenceFactory = occupant == null || rules.equals(RoomRules.DEFAULT)
                ? new RoomDelivery.SharedMessage(message)
                : to -> to.nick().equals(occupant.nick()) || rules.sees(live.address(), to.jid(), occupant.jid())
                        ? message
                        : null;
        delivery.author(occupant);
        delivery.all(live, presenceFactory, Urgency.SOON);
        if (rules.areMeetings() && MucElements.isSubject(message)) {
            store.listeners(each -> each.onSubjectChanged(live.address()));
        }
    }

    /** Bounces a message whose sender left the room or lost voice before the message was committed. */
    private void bounce(LiveRoom live, GroupMessage groupMessage, @Nullable Occupant occupant) {
        Endpoint sender = delivery.endpointOf(groupMessage.session());
        Stanza error = StanzaError.of(
                        Condition.NOT_ACCEPTABLE,
                        "the message was not delivered because you had left the room or lost voice")
                .error(new Message(
                        Message.Type.GROUPCHAT, live.address(), null, empty(groupMessage.id()), null, Payload.EMPTY));
        if (sender != null && error != null) {
            Jid address = occupant == null ? Occupant.addressIn(groupMessage.session()) : occupant.jid();
            delivery.sendLocally(sender, error.withTo(address == null ? sender.address() : address));
        }
    }

    private static @Nullable String empty(String text) {
        return text.isEmpty() ? null : text;
    }

    // The following methods handle presence events.

    /** Records the sequence number of the presence that has caused this event, so that a resent copy is dropped. */
    private void recordPresence(LiveRoom live, RoomEvent event, int number) {
        Occupant sender = switch (event) {
            case Joined joined -> live.occupantOf(joined.session());
            case PresenceChanged changed -> live.byNickname(changed.nick());
            case Left left -> left.who();
            case GroupMessage _, Reconfigured _ -> null;
        };
        if (sender != null && live.occupantOf(sender.session()) != null) {
            live.recordPresence(sender.session(), number);
        } else if (sender != null) {
            store.departures().record(sender.session(), live.address(), number);
        }
    }

    /**
     * Sends a joining occupant the presence of the others, its self-presence, the history and the subject, in that
     * order (XEP-0045 7.2).
     */
    private void joined(LiveRoom live, Joined joined, RoomEventSourceStanza origin) {
        live.admit(joined.session());
        Occupant occupant = live.occupantOf(joined.session());
        Room room = live.room();
        if (occupant == null || room == null) {
            return; // The room or the occupant no longer exists.
        }
        RoomRules rules = store.rules(live);
        List<Integer> codes = new ArrayList<>(joined.codes());
        if (room.config().nonAnonymous()) {
            codes.add(0, 100);
        }
        StanzaFactory presenceFactory = present(live, occupant, codes, Reason.NONE);
        Urgency when = live.isLarge() ? Urgency.WITH_OTHERS : Urgency.NOW;
        if (delivery.isServedHere(occupant)) {
            List<Stanza> all = new ArrayList<>();
            for (Occupant other : othersInOrder(live, occupant)) {
                if (other.primary()
                        && !other.nick().equals(occupant.nick())
                        && live.isVisible(other)
                        && rules.seesAvailablePresence(live.address(), occupant.jid(), other.jid())) {
                    all.add(existingPresence(live, room, other, occupant));
                }
            }
            all.addAll(rules.joinStanzas(live.address(), occupant));
            all.add(required(origin.reflected(presenceFactory.to(occupant), occupant)));
            all.addAll(history.since(live, occupant, joined.history()));
            all.add(subject(live, room, occupant));
            delivery.send(occupant, all, when);
        }
        if (occupant.primary() && live.isVisible(occupant)) {
            delivery.author(occupant);
            delivery.all(live, to -> to.nick().equals(occupant.nick()) ? null : presenceFactory.to(to), when);
        }
        store.listeners(
                each -> each.onJoined(live.address(), occupant, delivery.endpointOf(occupant.session()) != null));
    }

    /**
     * A connector recognizes a stanza by its position, so all nodes must list the occupants alike. A node that has restarted does
     * not know the order of the joins.
     */
    private static Collection<Occupant> othersInOrder(LiveRoom live, Occupant newcomer) {
        return ConnectorSessions.isSession(newcomer.session()) && Occupant.sharesPeer(newcomer.session())
                ? live.occupants().stream()
                        .sorted(Comparator.comparing(Occupant::nick))
                        .toList()
                : live.occupants();
    }

    private void changed(LiveRoom live, PresenceChanged changed, RoomEventSourceStanza origin) {
        Occupant occupant = live.byNickname(changed.nick());
        if (occupant != null) {
            StanzaFactory presenceFactory = delivery.hasAudience(live)
                    ? present(live, occupant, changed.codes(), changed.reason())
                    : to -> null;
            delivery.author(changed.codes().isEmpty() ? occupant : null);
            boolean shown = live.isVisible(occupant);
            if (shown) {
                live.clearVisibilityChange(occupant.nick());
            }
            delivery.all(
                    live,
                    to -> shown || to.nick().equals(occupant.nick())
                            ? origin.reflected(presenceFactory.to(to), to)
                            : null,
                    Urgency.WITH_ENTRY);
            boolean isLocal = delivery.endpointOf(occupant.session()) != null;
            store.listeners(each -> each.onPresenceChanged(live.address(), occupant, isLocal));
        }
    }

    /**
     * Broadcasts that an occupant has become visible or hidden because its role or the room's configuration has
     * changed.
     */
    private void visibilityChanged(LiveRoom live, String nick) {
        live.clearVisibilityChange(nick);
        Occupant occupant = live.byNickname(nick);
        Room room = live.room();
        if (occupant == null || room == null) {
            return;
        }
        StanzaFactory presenceFactory = live.isVisible(occupant)
                ? present(live, occupant, List.of(), Reason.NONE)
                : presenceFactory(
                        live,
                        room,
                        occupant.with(Role.NONE),
                        room.affiliation(occupant.jid()),
                        new byte[0],
                        List.of(),
                        Reason.NONE,
                        NOT_RENAMED,
                        null,
                        Presence.Type.UNAVAILABLE);
        delivery.all(live, to -> to.nick().equals(nick) ? null : presenceFactory.to(to));
    }

    private static Stanza required(@Nullable Stanza stanza) {
        if (stanza == null) {
            throw new IllegalStateException("an occupant must receive its self-presence");
        }
        return stanza;
    }

    /** Returns the subject message, which is always the last stanza of a join (XEP-0045 7.2.15). */
    private static Stanza subject(LiveRoom live, Room room, Occupant to) {
        Room.Subject subject = room.subject();
        return subject == null
                ? Message.of(
                        Message.Type.GROUPCHAT,
                        live.address(),
                        to.jid(),
                        Element.of("subject", Namespaces.CLIENT).build())
                : new Message(
                        Message.Type.GROUPCHAT,
                        to.jid(),
                        subject.nick().isEmpty() ? live.address() : live.occupantJid(subject.nick()),
                        null,
                        null,
                        Payload.translated(subject.content()));
    }

    /** Returns the presence of an existing occupant as it is sent to a joining occupant. */
    private Presence existingPresence(LiveRoom live, Room room, Occupant occupant, Occupant by) {
        boolean showJid = room.config().nonAnonymous() || by.role() == Role.MODERATOR;
        OccupantPresenceCache.CachedPresence cached = live.presenceCache()
                .of(
                        occupant,
                        room.affiliation(occupant.jid()),
                        showJid,
                        each -> cachedPresence(live, room, each, showJid));
        return new Presence(Presence.Type.AVAILABLE, by.jid(), cached.from(), null, null, cached.payload());
    }

    private OccupantPresenceCache.CachedPresence cachedPresence(
            LiveRoom live, Room room, Occupant occupant, boolean showJid) {
        Affiliation affiliation = room.affiliation(occupant.jid());
        Element id = OccupantIds.element(live.occupantId(room, occupant));
        byte[] content = store.rules(live).presenceForOthers(occupant.presence());
        Element item = item(occupant, affiliation, showJid, Reason.NONE, NOT_RENAMED);
        Payload payload = MucElements.with(content, MucElements.user(item, List.of(), null), id);
        return new OccupantPresenceCache.CachedPresence(
                occupant, affiliation, live.occupantJid(occupant.nick()), payload);
    }

    /**
     * Returns an occupant's presence for each recipient. In a semi-anonymous room, only moderators and the occupant
     * itself see the real JID.
     */
    private StanzaFactory present(LiveRoom live, Occupant occupant, List<Integer> codes, Reason reason) {
        Room room = live.room();
        if (room == null) {
            return to -> null;
        }
        Affiliation affiliation = room.affiliation(occupant.jid());
        return presenceFactory(
                live,
                room,
                occupant,
                affiliation,
                occupant.presence(),
                codes,
                reason,
                NOT_RENAMED,
                null,
                Presence.Type.AVAILABLE);
    }

    private void left(LiveRoom live, Left left, RoomEventSourceStanza origin) {
        Room room = live.room();
        Element more = left.extraXml().isEmpty() ? null : Element.parse(left.extraXml());
        boolean leaves = left.newNick().isEmpty();
        Occupant occupant = leaves ? left.who().with(Role.NONE) : left.who();
        if (!Collections.disjoint(left.codes(), EXPELLED)) {
            live.expel(occupant.session());
        }
        StanzaFactory presenceFactory = presenceFactory(
                live,
                room,
                occupant,
                left.affiliation(),
                left.content(),
                left.codes(),
                left.reason(),
                left.newNick(),
                more,
                Presence.Type.UNAVAILABLE);
        Stanza own = leaves ? origin.reflected(presenceFactory.to(occupant), occupant) : presenceFactory.to(occupant);
        if (delivery.isServedHere(occupant) && own != null) {
            delivery.send(occupant, List.of(own), Urgency.NOW);
        }
        boolean wasVisible =
                !left.nicknameRetained() && live.isVisible(left.who()) != live.clearVisibilityChange(occupant.nick());
        if (wasVisible) {
            delivery.author(occupant);
            delivery.all(live, to -> to.session().equals(occupant.session()) ? null : presenceFactory.to(to));
        }
        if (left.codes().contains(307) && !left.reason().actor().isEmpty()) {
            String by = left.reason().actor();
            store.listeners(each -> each.onKicked(
                    live.address(),
                    left.who(),
                    by,
                    delivery.endpointOf(left.who().session()) != null));
        }
        if (leaves) {
            store.listeners(each -> each.onLeft(
                    live.address(), left.who(), delivery.endpointOf(left.who().session()) != null));
        }
    }

    private StanzaFactory presenceFactory(
            LiveRoom live,
            @Nullable Room room,
            Occupant occupant,
            Affiliation affiliation,
            byte[] content,
            List<Integer> codes,
            Reason reason,
            String renamed,
            @Nullable Element more,
            Presence.Type type) {
        boolean open = room != null && room.config().nonAnonymous();
        FullJid from = live.occupantJid(occupant.nick());
        Element id = room == null ? null : OccupantIds.element(live.occupantId(room, occupant));
        // The three variants of the presence payload: for the occupant itself, for recipients who may see its real JID,
        // and for all other recipients.
        @Nullable Payload[] payloads = new Payload[3];
        RoomRules rules = store.rules(live);
        return to -> {
            boolean own = to.nick().equals(occupant.nick());
            boolean isSeen = own
                    || (type == Presence.Type.AVAILABLE
                            ? rules.seesAvailablePresence(live.address(), to.jid(), occupant.jid())
                            : rules.seesPresence(live.address(), to.jid(), occupant.jid()));
            if (!isSeen) {
                return null;
            }
            boolean showJid = open || own || to.role() == Role.MODERATOR;
            int variant = own ? 0 : showJid ? 1 : 2;
            Payload payload = payloads[variant];
            if (payload == null) {
                List<Integer> all = new ArrayList<>(codes);
                if (own) {
                    all.add(110);
                } else {
                    all.removeAll(List.of(100, 201, 210));
                }
                Element x = MucElements.user(item(occupant, affiliation, showJid, reason, renamed), all, more);
                List<Element> added = new ArrayList<>(id == null ? List.of(x) : List.of(x, id));
                if (own) {
                    added.addAll(rules.selfPresence(live.address(), occupant));
                }
                payload = MucElements.with(
                        own ? content : rules.presenceForOthers(content), added.toArray(Element[]::new));
                payloads[variant] = payload;
            }
            return new Presence(type, to.jid(), from, null, null, payload);
        };
    }

    private static Element item(
            Occupant occupant, Affiliation affiliation, boolean showJid, Reason reason, String renamed) {
        Element.Builder item = Element.of("item", MucElements.USER)
                .attribute("affiliation", affiliation.value())
                .attribute("role", occupant.role().value())
                .attribute("jid", showJid ? occupant.jid().toString() : null)
                .attribute("nick", empty(renamed));
        if (!reason.actor().isEmpty()) {
            item.child(Element.of("actor", MucElements.USER)
                    .attribute("nick", reason.actor())
                    .build());
        }
        if (!reason.text().isEmpty()) {
            item.child("reason", reason.text());
        }
        return item.build();
    }
}
