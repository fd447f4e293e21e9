package org.trestle.xmpp.feature.muc.delivery;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.feature.muc.delivery.RoomDelivery.Line;
import org.trestle.xmpp.feature.muc.delivery.RoomDelivery.When;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Faces;
import org.trestle.xmpp.feature.muc.model.Happened;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Origin;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Came;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Changed;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Reason;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Reconfigured;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Said;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Went;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomHistory;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Turns committed room events into stanzas for the occupants that this node serves. Runs on the thread that applies the
 * log, which only builds the stanzas; {@link RoomDelivery} passes them to the event loops for writing.
 */
public final class RoomVoice {
    private static final String ITSELF = "";

    /**
     * The status codes of an involuntary removal: ban, kick, loss of membership, service shutdown and error (XEP-0045
     * 15.6.2).
     */
    private static final Set<Integer> EXPELLED = Set.of(301, 307, 321, 322, 332, 333);

    private final RoomBook book;
    private final RoomHistory history;
    private final Endpoints endpoints;
    private final RoomDelivery delivery;

    public RoomVoice(RoomBook book, Endpoints endpoints, RouteHooks hooks, RoomPace pace) {
        this.book = book;
        this.history = new RoomHistory(book);
        this.endpoints = endpoints;
        this.delivery = new RoomDelivery(endpoints, hooks, pace);
    }

    public void tell(LiveRoom live, Row row) {
        happened(live, row);
        if (live.room() == null) {
            book.listeners(each -> each.ended(live.address()));
        }
    }

    /** Called after a batch of log entries has been applied, so that each event loop is woken only once for it. */
    public void settled() {
        delivery.settled();
    }

    private void happened(LiveRoom live, Row row) {
        delivery.entry(row.version());
        Happened happened = Happened.decode(row.value());
        Origin origin = happened.origin();
        for (RoomEvent event : happened.events()) {
            delivery.nextEvent();
            if (event instanceof Said said) {
                said(live, said, row, origin.number());
            } else if (event instanceof Came came) {
                came(live, came, origin);
            } else if (event instanceof Changed changed) {
                changed(live, changed, origin);
            } else if (event instanceof Went went) {
                went(live, went, origin);
            } else if (event instanceof Reconfigured now) {
                Payload content = Payload.of(Muc.user(null, now.codes(), null));
                delivery.all(
                        live, to -> new Message(Message.Type.GROUPCHAT, to.jid(), live.address(), null, null, content));
            }
        }
        for (String nick : live.turned()) {
            delivery.nextEvent();
            turned(live, nick);
        }
    }

    // Messages.

    private void said(LiveRoom live, Said said, Row row, int number) {
        if (!live.said(said, number)) {
            book.unsaid().hide(row);
            return;
        }
        Occupant who = said.nick().isEmpty() ? null : live.with(said.session());
        boolean counts = said.nick().isEmpty() || said.mayBeSaidBy(who);
        if (!counts) {
            book.unsaid().refused(live, row, said);
        }
        if (live.room() == null || !counts) {
            refused(live, said);
            return;
        }
        Message message = RoomHistory.message(live, said, row.version());
        RoomRules rules = book.rules(live);
        if (live.isCrowd()) {
            message.forMany();
        }
        Line line = who == null || rules.equals(RoomRules.USUAL)
                ? new RoomDelivery.Alike(message)
                : to -> to.nick().equals(who.nick()) || rules.sees(live.address(), to.jid(), who.jid())
                        ? message
                        : null;
        delivery.author(who);
        delivery.all(live, line, When.SOON);
        if (rules.areMeetings() && Muc.isSubject(message)) {
            book.listeners(each -> each.retitled(live.address()));
        }
    }

    /** Bounces a message whose sender left the room or lost voice before the message was committed. */
    private void refused(LiveRoom live, Said said) {
        Endpoint sender = endpoints.get(said.session());
        Stanza error = StanzaError.of(
                        Condition.NOT_ACCEPTABLE,
                        "the message was not delivered because you had left the room or lost voice")
                .error(new Message(
                        Message.Type.GROUPCHAT, live.address(), null, empty(said.id()), null, Payload.EMPTY));
        if (sender != null && error != null) {
            endpoints.inLogOrder(sender, () -> sender.deliver(error.withTo(sender.address()), null));
        }
    }

    private static @Nullable String empty(String text) {
        return text.isEmpty() ? null : text;
    }

    // Presence.

    /**
     * Sends a joining occupant the presence of the others, its self-presence, the history and the subject, in that
     * order (XEP-0045 7.2).
     */
    private void came(LiveRoom live, Came came, Origin origin) {
        live.admit(came.session());
        Occupant who = live.with(came.session());
        Room room = live.room();
        if (who == null || room == null) {
            return; // The room has ended in the meantime.
        }
        RoomRules rules = book.rules(live);
        List<Integer> codes = new ArrayList<>(came.codes());
        if (room.config().open()) {
            codes.add(0, 100);
        }
        Line line = present(live, who, codes, Reason.NONE);
        When when = live.isCrowd() ? When.WITH_OTHERS : When.NOW;
        if (delivery.isTold(who)) {
            List<Stanza> all = new ArrayList<>();
            for (Occupant other : live.occupants()) {
                if (other.first()
                        && !other.nick().equals(who.nick())
                        && live.shows(other)
                        && rules.sees(live.address(), who.jid(), other.jid())) {
                    all.add(seen(live, room, other, who));
                }
            }
            all.addAll(rules.greeting(live.address(), who));
            all.add(required(origin.reflected(line.to(who), who)));
            all.addAll(history.since(live, who, came.history()));
            all.add(subject(live, room, who));
            delivery.tell(who, all, when);
        }
        if (who.first() && live.shows(who)) {
            delivery.author(who);
            delivery.all(live, to -> to.nick().equals(who.nick()) ? null : line.to(to), when);
        }
        book.listeners(each -> each.came(live.address(), who, endpoints.get(who.session()) != null));
    }

    private void changed(LiveRoom live, Changed changed, Origin origin) {
        Occupant who = live.called(changed.nick());
        if (who != null) {
            Line line = present(live, who, changed.codes(), changed.reason());
            delivery.author(changed.codes().isEmpty() ? who : null);
            boolean shown = live.shows(who);
            if (shown) {
                live.takeTurned(who.nick());
            }
            delivery.all(live, to -> shown || to.nick().equals(who.nick()) ? origin.reflected(line.to(to), to) : null);
            boolean isHere = endpoints.get(who.session()) != null;
            book.listeners(each -> each.changed(live.address(), who, isHere));
        }
    }

    /**
     * Broadcasts that an occupant has become visible or hidden because its role or the room's configuration has
     * changed.
     */
    private void turned(LiveRoom live, String nick) {
        live.takeTurned(nick);
        Occupant who = live.called(nick);
        Room room = live.room();
        if (who == null || room == null) {
            return;
        }
        Line line = live.shows(who)
                ? present(live, who, List.of(), Reason.NONE)
                : line(
                        live,
                        room,
                        who.with(Role.NONE),
                        room.affiliation(who.jid()),
                        new byte[0],
                        List.of(),
                        Reason.NONE,
                        ITSELF,
                        null,
                        Presence.Type.UNAVAILABLE);
        delivery.all(live, to -> to.nick().equals(nick) ? null : line.to(to));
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
                        subject.nick().isEmpty() ? live.address() : live.of(subject.nick()),
                        null,
                        null,
                        Payload.of(subject.content()));
    }

    /** Returns the presence of an existing occupant for a joining one. */
    private static Presence seen(LiveRoom live, Room room, Occupant who, Occupant by) {
        Faces.Face face = live.faces().of(who, room.affiliation(who.jid()), each -> face(live, room, each));
        boolean named = room.config().open() || by.role() == Role.MODERATOR;
        return new Presence(
                Presence.Type.AVAILABLE, by.jid(), face.from(), null, null, named ? face.named() : face.unnamed());
    }

    private static Faces.Face face(LiveRoom live, Room room, Occupant who) {
        Affiliation affiliation = room.affiliation(who.jid());
        Element id = OccupantIds.element(room.idOf(who.jid()));
        Payload[] seen = new Payload[2];
        for (int i = 0; i < seen.length; i++) {
            Element item = item(who, affiliation, i == 0, Reason.NONE, ITSELF);
            seen[i] = Muc.with(who.presence(), Muc.user(item, List.of(), null), id);
        }
        return new Faces.Face(who, affiliation, live.of(who.nick()), seen[0], seen[1]);
    }

    /**
     * Returns an occupant's presence for each recipient. In a semi-anonymous room, only moderators and the occupant
     * itself see the real JID.
     */
    private Line present(LiveRoom live, Occupant who, List<Integer> codes, Reason reason) {
        Room room = live.room();
        if (room == null) {
            return to -> null;
        }
        Affiliation affiliation = room.affiliation(who.jid());
        return line(live, room, who, affiliation, who.presence(), codes, reason, ITSELF, null, Presence.Type.AVAILABLE);
    }

    private void went(LiveRoom live, Went went, Origin origin) {
        Room room = live.room();
        Element more = went.more().isEmpty() ? null : Element.parse(went.more());
        boolean leaves = went.renamed().isEmpty();
        Occupant who = leaves ? went.who().with(Role.NONE) : went.who();
        if (!Collections.disjoint(went.codes(), EXPELLED)) {
            live.expel(who.session());
        }
        Line line = line(
                live,
                room,
                who,
                went.affiliation(),
                went.content(),
                went.codes(),
                went.reason(),
                went.renamed(),
                more,
                Presence.Type.UNAVAILABLE);
        Stanza own = leaves ? origin.reflected(line.to(who), who) : line.to(who);
        if (delivery.isTold(who) && own != null) {
            delivery.tell(who, List.of(own), When.NOW);
        }
        boolean missed = !went.still() && live.shows(went.who()) != live.takeTurned(who.nick());
        if (missed) {
            delivery.author(who);
            delivery.all(live, to -> to.session().equals(who.session()) ? null : line.to(to));
        }
        if (went.codes().contains(307) && !went.reason().actor().isEmpty()) {
            String by = went.reason().actor();
            book.listeners(each -> each.removed(
                    live.address(), went.who(), by, endpoints.get(went.who().session()) != null));
        }
        if (leaves) {
            book.listeners(each -> each.went(
                    live.address(), went.who(), endpoints.get(went.who().session()) != null));
        }
    }

    private Line line(
            LiveRoom live,
            @Nullable Room room,
            Occupant who,
            Affiliation affiliation,
            byte[] content,
            List<Integer> codes,
            Reason reason,
            String renamed,
            @Nullable Element more,
            Presence.Type type) {
        boolean open = room != null && room.config().open();
        FullJid from = live.of(who.nick());
        Element id = room == null ? null : OccupantIds.element(room.idOf(who.jid()));
        // The payloads for the occupant itself, for those who may see its JID, and for all others.
        @Nullable Payload[] made = new Payload[3];
        RoomRules rules = book.rules(live);
        return to -> {
            boolean own = to.nick().equals(who.nick());
            if (!own && !rules.sees(live.address(), to.jid(), who.jid())) {
                return null;
            }
            boolean named = open || own || to.role() == Role.MODERATOR;
            int variant = own ? 0 : named ? 1 : 2;
            Payload payload = made[variant];
            if (payload == null) {
                List<Integer> all = new ArrayList<>(codes);
                if (own) {
                    all.add(110);
                } else {
                    all.removeAll(List.of(100, 201, 210));
                }
                Element x = Muc.user(item(who, affiliation, named, reason, renamed), all, more);
                List<Element> added = new ArrayList<>(id == null ? List.of(x) : List.of(x, id));
                if (own) {
                    added.addAll(rules.ownPresence(who));
                }
                payload = Muc.with(content, added.toArray(Element[]::new));
                made[variant] = payload;
            }
            return new Presence(type, to.jid(), from, null, null, payload);
        };
    }

    private static Element item(Occupant who, Affiliation affiliation, boolean named, Reason reason, String renamed) {
        Element.Builder item = Element.of("item", Muc.USER)
                .attribute("affiliation", affiliation.word())
                .attribute("role", who.role().word())
                .attribute("jid", named ? who.jid().toString() : null)
                .attribute("nick", empty(renamed));
        if (!reason.actor().isEmpty()) {
            item.child(Element.of("actor", Muc.USER)
                    .attribute("nick", reason.actor())
                    .build());
        }
        if (!reason.text().isEmpty()) {
            item.child("reason", reason.text());
        }
        return item.build();
    }
}
