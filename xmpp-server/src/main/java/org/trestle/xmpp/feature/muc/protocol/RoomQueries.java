package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.commit.RoomWork;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/** Handles IQs to a room service, to a room, and between occupants. */
final class RoomQueries {
    private static final String PING = "urn:xmpp:ping";

    private final RoomBook book;
    private final List<RoomExtension> extensions;
    private final RoomWork work;
    private final RoomPowers powers;
    private final RoomOwner owner;
    private final RoomNames names;
    private final Registration registration;
    private final Switchboard switchboard;

    RoomQueries(
            RoomBook book,
            List<RoomExtension> extensions,
            RoomWork work,
            RoomPowers powers,
            RoomOwner owner,
            RoomNames names,
            Registration registration,
            Switchboard switchboard) {
        this.book = book;
        this.extensions = extensions;
        this.work = work;
        this.powers = powers;
        this.owner = owner;
        this.names = names;
        this.registration = registration;
        this.switchboard = switchboard;
    }

    void take(Iq iq, Jid to, Endpoint sender) throws Refused {
        if (to instanceof FullJid occupant) {
            between(iq, occupant, sender);
        } else if (iq.isRequest()) {
            Element child = iq.children().size() == 1 ? iq.children().get(0) : null;
            Element request =
                    Refused.without(child, Condition.BAD_REQUEST, "a request must have exactly one child element");
            if (to instanceof BareJid room) {
                ofRoom(iq, request, book.at(room), sender);
            } else {
                ofService(iq, request, (DomainJid) to, sender);
            }
        }
    }

    private static void answer(Iq iq, Endpoint sender, Element... content) {
        sender.deliver(iq.result(content), null);
    }

    private void ofService(Iq iq, Element request, DomainJid to, Endpoint sender) throws Refused {
        if (iq.type() == Iq.Type.GET && request.is("query", RoomInfo.INFO)) {
            answer(iq, sender, RoomInfo.service(book.rules(to.domain()).features(), extensions));
        } else if (iq.type() == Iq.Type.GET && request.is("query", RoomInfo.ITEMS)) {
            answer(iq, sender, RoomInfo.rooms(book.all(), to.domain(), request));
        } else if (request.is("ping", PING)) {
            answer(iq, sender);
        } else {
            throw new Refused(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        }
    }

    private void ofRoom(Iq iq, Element request, LiveRoom live, Endpoint sender) throws Refused {
        Jid asker = RoomRequests.from(iq);
        boolean get = iq.type() == Iq.Type.GET;
        if (get && request.is("query", RoomInfo.INFO)) {
            Refused.when(
                    book.rules(live).areMeetings() && live.with(sender.id()) == null,
                    Condition.FORBIDDEN,
                    "only occupants may query this room");
            String node = request.attribute("node");
            answer(
                    iq,
                    sender,
                    node == null || node.isEmpty()
                            ? RoomInfo.room(live, book.rules(live), extensions)
                            : RoomInfo.node(node, names.of(live.address(), asker)));
        } else if (get && request.is("query", RoomInfo.ITEMS)) {
            answer(iq, sender, RoomInfo.occupants(live, book.rules(live), sender.id()));
        } else if (get && request.is("ping", PING)) {
            RoomEntry.room(live);
            answer(iq, sender);
        } else if (get && request.is("query", Muc.ADMIN)) {
            answer(iq, sender, powers.list(live, request, asker, sender.id()));
        } else if (get && request.is("query", Muc.OWNER)) {
            answer(iq, sender, owner.form(live, asker));
        } else if (get && request.is("query", Registration.NAMESPACE)) {
            answer(iq, sender, registration.form(live, asker));
        } else if (request.is("query", Registration.NAMESPACE)) {
            change(iq, sender, afterwards -> registration.take(book.at(live.address()), request, asker, afterwards));
        } else if (request.is("query", Muc.ADMIN)) {
            change(
                    iq,
                    sender,
                    afterwards -> powers.set(book.at(live.address()), request, asker, sender.id(), afterwards));
        } else if (request.is("query", Muc.OWNER)) {
            change(iq, sender, afterwards -> owner.set(book.at(live.address()), request, asker, afterwards));
        } else {
            extension(iq, request).take(new RoomQuery(book, work, live.address(), iq, sender));
        }
    }

    /** Computes a change, and the messages to send after it has been committed. */
    private interface Decision {
        @Nullable
        Change decide(List<Message> afterwards) throws Refused;
    }

    private void change(Iq iq, Endpoint sender, Decision decision) {
        List<Message> afterwards = new ArrayList<>();
        work.changeForAll(
                iq,
                sender,
                () -> {
                    afterwards.clear();
                    return decision.decide(afterwards);
                },
                () -> {
                    afterwards.forEach(each -> switchboard.route(RoomLetters.onBehalfOf(sender, each), null));
                    answer(iq, sender);
                });
    }

    private RoomExtension extension(Iq iq, Element request) throws Refused {
        return extensions.stream()
                .filter(each -> each.wants(iq.type(), request))
                .findFirst()
                .orElseThrow(() -> new Refused(StanzaError.of(Condition.SERVICE_UNAVAILABLE)));
    }

    private boolean isConfirmed(Iq iq) {
        return iq.isRequest()
                && iq.children().size() == 1
                && extensions.stream()
                        .anyMatch(each -> each.confirms(iq.children().get(0)));
    }

    /** Forwards an IQ request or reply between two occupants. */
    private void between(Iq iq, FullJid to, Endpoint sender) throws Refused {
        LiveRoom live = book.at(to.bareJid());
        Occupant own = live.with(sender.id());
        boolean asksWhat =
                iq.content().hasChild("query", RoomInfo.INFO) || iq.content().hasChild("query", RoomInfo.ITEMS);
        Refused.when(own == null && asksWhat, Condition.BAD_REQUEST, "only occupants may query other occupants");
        if (own == null) {
            throw new Refused(RoomEntry.notHere());
        }
        Occupant receiver =
                Refused.without(live.called(to.resource()), Condition.ITEM_NOT_FOUND, "no occupant has this nickname");
        Refused.when(
                !receiver.nick().equals(own.nick())
                        && !book.rules(live).sees(live.address(), receiver.jid(), own.jid()),
                Condition.ITEM_NOT_FOUND,
                "no occupant has this nickname");
        if (receiver.nick().equals(own.nick()) && isConfirmed(iq)) {
            answer(iq, sender);
            return;
        }
        if (iq.isRequest()) {
            Refused.because(book.rules(live).asking(live.address(), own, iq));
        }
        Iq passed = withoutReporter(iq).withFrom(live.of(own.nick())).withTo(receiver.jid());
        switchboard.route(
                iq.isRequest() ? marked(passed, own) : toAsker(passed, live.sessions(receiver.nick())), sender);
    }

    /** The attribute {@code by} of an error (RFC 6120 8.3.2) would disclose the real JID of the occupant who answers. */
    private static Iq withoutReporter(Iq iq) {
        Element error = iq.isError() ? iq.child("error", Namespaces.CLIENT) : null;
        if (error == null || error.attribute("by") == null) {
            return iq;
        }
        Element.Builder bare = Element.of("error", Namespaces.CLIENT).attribute("type", error.attribute("type"));
        for (Condition condition : Condition.values()) {
            if (error.child(condition.elementName(), Namespaces.STANZA_ERRORS) != null) {
                bare.child(Element.of(condition.elementName(), Namespaces.STANZA_ERRORS)
                        .build());
            }
        }
        return new Iq(iq.type(), iq.to(), iq.from(), iq.id(), iq.lang(), Payload.of(bare.build()));
    }

    /**
     * A reply is addressed to a nickname. For a secondary session, a prefix in the ID therefore identifies the session.
     */
    private static Iq marked(Iq request, Occupant asker) {
        return asker.first()
                ? request
                : new Iq(
                        request.type(),
                        request.to(),
                        request.from(),
                        mark(asker) + request.id(),
                        request.lang(),
                        request.content());
    }

    private static Iq toAsker(Iq answer, List<Occupant> sessions) {
        for (Occupant each : sessions) {
            String mark = mark(each);
            if (answer.id().startsWith(mark)) {
                return new Iq(
                        answer.type(),
                        each.jid(),
                        answer.from(),
                        answer.id().substring(mark.length()),
                        answer.lang(),
                        answer.content());
            }
        }
        return answer;
    }

    private static String mark(Occupant who) {
        return Integer.toHexString(who.session().hashCode()) + "~";
    }
}
