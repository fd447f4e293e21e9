package org.trestle.xmpp.feature.muc.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.muc.commit.JoinScheduler;
import org.trestle.xmpp.feature.muc.commit.RoomWork;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Origin;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.form.DataForm;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Dispatches the stanzas that are addressed to a room service, a room or an occupant. Runs on the sender's event loop.
 */
public final class RoomRequests {
    /** The error conditions with which a server or client reports that an occupant is unreachable (XEP-0045 18.2). */
    private static final Set<Condition> GONE = EnumSet.of(
            Condition.GONE,
            Condition.ITEM_NOT_FOUND,
            Condition.RECIPIENT_UNAVAILABLE,
            Condition.REDIRECT,
            Condition.REMOTE_SERVER_NOT_FOUND,
            Condition.REMOTE_SERVER_TIMEOUT,
            Condition.SERVICE_UNAVAILABLE,
            Condition.JID_MALFORMED);

    private final RoomBook book;
    private final List<RoomExtension> extensions;
    private final RoomWork work;
    private final JoinScheduler joins;
    private final RoomEntry entry;
    private final RoomTalk talk;
    private final RoomForms forms;
    private final RoomQueries queries;
    private final Switchboard switchboard;
    private final Timers timers;

    /** @param extensions a thread-safe list to which features may still add */
    public RoomRequests(
            RoomBook book,
            List<RoomExtension> extensions,
            RoomWork work,
            JoinScheduler joins,
            RoomEntry entry,
            RoomNames names,
            Switchboard switchboard,
            Timers timers) {
        RoomLetters notices = new RoomLetters(book, extensions);
        RoomPowers adminHandler = new RoomPowers(book, notices, names);
        RoomOwner ownerHandler = new RoomOwner(book, notices, entry, adminHandler);
        Registration registration = new Registration(book, names, adminHandler);
        this.book = book;
        this.extensions = extensions;
        this.work = work;
        this.joins = joins;
        this.entry = entry;
        this.talk = new RoomTalk(book, notices, switchboard);
        this.forms = new RoomForms(new VoiceRequests(adminHandler), registration);
        this.queries =
                new RoomQueries(book, extensions, work, adminHandler, ownerHandler, names, registration, switchboard);
        this.switchboard = switchboard;
        this.timers = timers;
    }

    static Jid from(Stanza stanza) {
        Jid from = stanza.from();
        if (from == null) {
            throw new IllegalArgumentException("a stanza for a room must have a sender");
        }
        return from;
    }

    public void take(Stanza stanza, Jid to, @Nullable Source source) {
        if (!(source instanceof Endpoint sender)) {
            return; // A bounce from this server. The occupant is removed when its session ends.
        }
        try {
            work.admit(stanza, sender);
            if (stanza instanceof Presence presence) {
                presence(
                        new Presence(
                                presence.type(),
                                presence.to(),
                                presence.from(),
                                presence.id(),
                                presence.lang(),
                                permitted(stanza, to)),
                        to,
                        sender);
            } else if (stanza instanceof Message message) {
                message(
                        new Message(
                                message.type(),
                                message.to(),
                                message.from(),
                                message.id(),
                                message.lang(),
                                permitted(stanza, to)),
                        to,
                        sender);
            } else {
                work.inOrder(stanza, sender, () -> queries.take((Iq) stanza, to, sender));
            }
        } catch (Refused refused) {
            work.refuse(stanza, sender, refused);
        }
    }

    private Payload permitted(Stanza stanza, Jid to) {
        return to.local() == null ? stanza.content() : book.rules(to.domain()).withoutReserved(stanza);
    }

    private long now() {
        return timers.now().toEpochMilli();
    }

    private void presence(Presence presence, Jid to, Endpoint sender) throws Refused {
        if (presence.type() == Presence.Type.AVAILABLE) {
            Refused.when(
                    !(to instanceof FullJid), Condition.JID_MALFORMED, "a nickname is required: room@service/nickname");
            FullJid as = (FullJid) to;
            if (isMistaken(presence, as, sender)) {
                work.inOrder(
                        presence,
                        sender,
                        () -> { // An earlier join may have completed meanwhile.
                            if (isMistaken(presence, as, sender)) {
                                sender.deliver(RoomEntry.gone(as, from(presence)), null);
                            } else {
                                available(presence, as, sender);
                            }
                        });
            } else {
                available(presence, as, sender);
            }
        } else if (presence.type() == Presence.Type.UNAVAILABLE || presence.type() == Presence.Type.ERROR) {
            byte[] content = presence.isError() ? new byte[0] : Muc.cleaned(presence);
            leave(presence, to, sender, content, presence.isError() ? List.of(307, 333) : List.of());
        }
    }

    /**
     * Returns whether the sender was removed but still believes that it is in the room, because it does not ask to join
     * (XEP-0045 7.2.1).
     */
    private boolean isMistaken(Presence presence, FullJid as, Endpoint sender) {
        return book.at(as.bareJid()).hasExpelled(sender.id()) && presence.child("x", Muc.NAMESPACE) == null;
    }

    private void available(Presence presence, FullJid as, Endpoint sender) {
        LiveRoom live = book.at(as.bareJid());
        boolean isUpdate = live.with(sender.id()) != null;
        RoomWork.Decision decision = () -> isStale(book.at(as.bareJid()), presence, sender, isUpdate)
                ? null
                : entry.available(book.at(as.bareJid()), presence, sender.id(), as.resource(), now());
        if (live.with(sender.id()) == null || presence.child("x", Muc.NAMESPACE) != null) {
            work.join(presence, sender, as.bareJid(), joins, decision);
        } else {
            work.change(presence, sender, decision, () -> {});
        }
    }

    /**
     * Whether a presence has waited until after the end of its session, and would now bring that session back into the room or
     * displace the next session with the same full JID.
     */
    private static boolean isStale(LiveRoom live, Presence presence, Endpoint sender, boolean isUpdate) {
        return sender.isClosed()
                && live.with(sender.id()) == null
                && (isUpdate
                        || live.occupants().stream().anyMatch(each -> each.jid().equals(presence.from())));
    }

    private void leave(Stanza stanza, Jid to, Endpoint sender, byte[] content, List<Integer> codes) {
        if (to.bare() instanceof BareJid room) {
            Origin origin = Origin.of(stanza, sender.id());
            work.change(
                    stanza, sender, () -> entry.leave(book.at(room), sender.id(), content, codes, origin), () -> {});
        }
    }

    private void message(Message message, Jid to, Endpoint sender) throws Refused {
        for (RoomExtension each : extensions) {
            each.screen(message);
        }
        if (message.isError()) {
            if (says(message)) {
                leave(message, to, sender, new byte[0], List.of(307, 333));
            }
        } else if (to instanceof FullJid one) {
            work.inOrder(
                    message, sender, () -> talk.toOne(book.at(one.bareJid()), message, sender.id(), one.resource()));
        } else if (to instanceof BareJid room) {
            toRoom(book.rules(to.domain()).areMeetings() ? identified(message, sender) : message, room, sender);
        } else if (!book.rules(to.domain()).takes(message, sender)) {
            throw new Refused(
                    Condition.SERVICE_UNAVAILABLE, "the room service does not accept messages; send them to a room");
        }
    }

    /**
     * Adds an ID to a groupchat message that has none, because reactions and replies in a meeting refer to messages by
     * ID. The ID stays the same if the client resends the message through another node, and does not reveal the
     * session.
     */
    private static Message identified(Message message, Endpoint sender) {
        if (message.id() != null || message.type() != Message.Type.GROUPCHAT) {
            return message;
        }
        int number = sender.number();
        UUID id = number == 0
                ? UUID.randomUUID()
                : UUID.nameUUIDFromBytes((sender.id() + ' ' + number).getBytes(StandardCharsets.UTF_8));
        return new Message(
                message.type(), message.to(), message.from(), id.toString(), message.lang(), message.content());
    }

    private static boolean says(Message error) {
        Element why = error.child("error", Namespaces.CLIENT);
        return why != null
                && GONE.stream().anyMatch(each -> why.child(each.elementName(), Namespaces.STANZA_ERRORS) != null);
    }

    private void toRoom(Message message, BareJid room, Endpoint sender) throws Refused {
        if (message.type() == Message.Type.GROUPCHAT) {
            // A message that the client resends through another node may already have been committed.
            boolean isRepeated = sender instanceof ClientSession session && session.hasReturned();
            int number = sender.number(); // Valid only while this stanza is being routed.
            if (sender instanceof ClientSession session && session.wasCommitted(number)) {
                return;
            }
            RoomWork.Decision said = () -> {
                LiveRoom live = book.at(room);
                Occupant who = live.with(sender.id());
                Message whole = who == null ? message : book.rules(live).message(who, message);
                return isRepeated && live.hasSaid(sender.id(), whole, number)
                        ? null
                        : talk.toAll(live, whole, sender.id(), number, now());
            };
            if (Muc.isSubject(message)) {
                work.change(message, sender, said, () -> {});
            } else {
                work.say(message, sender, book.at(room).isCrowd(), said);
            }
            return;
        }
        List<Message> afterwards = new ArrayList<>();
        work.change(
                message,
                sender,
                () -> {
                    afterwards.clear();
                    LiveRoom live = book.at(room);
                    DataForm form = RoomForms.in(message);
                    if (form != null) {
                        return forms.take(live, form, from(message), sender.id(), afterwards);
                    }
                    Element x = Refused.without(
                            message.child("x", Muc.USER),
                            Condition.BAD_REQUEST,
                            "a message to all occupants must have the type groupchat");
                    return talk.invite(live, message, x, sender.id(), afterwards);
                },
                () -> afterwards.forEach(each -> switchboard.route(RoomLetters.onBehalfOf(sender, each), null)));
    }
}
