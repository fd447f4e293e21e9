package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.commit.RoomCommitter;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;

/** Handles IQs to a room service, to a room, and between occupants. */
final class RoomIqHandler {
    private static final String PING = "urn:xmpp:ping";

    private final RoomStore store;
    private final List<RoomExtension> extensions;
    private final RoomCommitter committer;
    private final RoomAdminHandler adminHandler;
    private final RoomOwnerHandler owner;
    private final ReservedNicknames names;
    private final RoomRegistrationHandler registration;
    private final StanzaRouter router;

    RoomIqHandler(
            RoomStore store,
            List<RoomExtension> extensions,
            RoomCommitter committer,
            RoomAdminHandler adminHandler,
            RoomOwnerHandler owner,
            ReservedNicknames names,
            RoomRegistrationHandler registration,
            StanzaRouter router) {
        this.store = store;
        this.extensions = extensions;
        this.committer = committer;
        this.adminHandler = adminHandler;
        this.owner = owner;
        this.names = names;
        this.registration = registration;
        this.router = router;
    }

    void handle(Iq iq, Jid to, ConnectedPeer sender) throws RoomException {
        if (to instanceof FullJid occupant) {
            forward(iq, occupant, sender);
        } else if (iq.isRequest()) {
            Element child = iq.children().size() == 1 ? iq.children().get(0) : null;
            Element request =
                    RoomException.ifNull(child, Condition.BAD_REQUEST, "a request must have exactly one child element");
            if (to instanceof BareJid room) {
                handleRoomRequest(iq, request, store.at(room), sender);
            } else {
                handleServiceRequest(iq, request, (DomainJid) to, sender);
            }
        }
    }

    private static void reply(Iq iq, ConnectedPeer sender, Element... content) {
        sender.deliver(iq.result(content), null);
    }

    private void handleServiceRequest(Iq iq, Element request, DomainJid to, ConnectedPeer sender) throws RoomException {
        if (iq.type() == Iq.Type.GET && request.is("query", RoomDiscovery.INFO)) {
            reply(iq, sender, RoomDiscovery.service(store.rules(to.domain()), extensions));
        } else if (iq.type() == Iq.Type.GET && request.is("query", RoomDiscovery.ITEMS)) {
            reply(iq, sender, RoomDiscovery.rooms(store.all(), to.domain(), request));
        } else if (request.is("ping", PING)) {
            reply(iq, sender);
        } else {
            throw new RoomException(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        }
    }

    private void handleRoomRequest(Iq iq, Element request, LiveRoom live, ConnectedPeer sender) throws RoomException {
        Jid requester = RoomStanzaDispatcher.from(iq);
        boolean get = iq.type() == Iq.Type.GET;
        if (request.is("query", MucElements.ADMIN) || request.is("query", MucElements.OWNER)) {
            RoomException.when(
                    store.rules(live).deniesModeration(live.address(), requester),
                    Condition.FORBIDDEN,
                    "only moderators of the meeting may do this");
        }
        if (get && request.is("query", RoomDiscovery.INFO)) {
            RoomException.when(
                    store.rules(live).areMeetings() && live.occupantOf(store.sessionOf(iq, sender)) == null,
                    Condition.FORBIDDEN,
                    "only occupants may query this room");
            String node = request.attribute("node");
            reply(
                    iq,
                    sender,
                    node == null || node.isEmpty()
                            ? RoomDiscovery.room(live, store.rules(live), extensions)
                            : RoomDiscovery.node(node, names.of(live.address(), requester)));
        } else if (get && request.is("query", RoomDiscovery.ITEMS)) {
            reply(iq, sender, RoomDiscovery.occupants(live, store.rules(live), store.sessionOf(iq, sender)));
        } else if (get && request.is("ping", PING)) {
            RoomPresenceHandler.room(live);
            reply(iq, sender);
        } else if (get && request.is("query", MucElements.ADMIN)) {
            reply(iq, sender, adminHandler.list(live, request, requester, store.sessionOf(iq, sender)));
        } else if (get && request.is("query", MucElements.OWNER)) {
            reply(iq, sender, owner.form(live, requester));
        } else if (get && request.is("query", RoomRegistrationHandler.NAMESPACE)) {
            reply(iq, sender, registration.form(live, requester));
        } else if (request.is("query", RoomRegistrationHandler.NAMESPACE)) {
            change(
                    iq,
                    sender,
                    live,
                    outgoing -> registration.submit(store.at(live.address()), request, requester, outgoing));
        } else if (request.is("query", MucElements.ADMIN)) {
            change(
                    iq,
                    sender,
                    live,
                    outgoing -> adminHandler.set(
                            store.at(live.address()), request, requester, store.sessionOf(iq, sender), outgoing));
        } else if (request.is("query", MucElements.OWNER)) {
            change(iq, sender, live, outgoing -> owner.set(store.at(live.address()), request, requester, outgoing));
        } else {
            extension(iq, request).handle(new RoomQuery(store, committer, live.address(), iq, sender));
        }
    }

    /** Computes a change, and the messages to send after it has been committed. */
    private interface Decision {
        @Nullable
        Change decide(List<Message> outgoing) throws RoomException;
    }

    private void change(Iq iq, ConnectedPeer sender, LiveRoom live, Decision decision) {
        List<Message> outgoing = new ArrayList<>();
        committer.changeForAll(
                iq,
                sender,
                live,
                () -> {
                    outgoing.clear();
                    return decision.decide(outgoing);
                },
                () -> {
                    // The change has taken effect, even if some users may not be notified of it.
                    InviteAndAffiliationMessages.send(router, iq, sender, outgoing, commit -> {});
                    reply(iq, sender);
                });
    }

    private RoomExtension extension(Iq iq, Element request) throws RoomException {
        return extensions.stream()
                .filter(each -> each.handles(iq.type(), request))
                .findFirst()
                .orElseThrow(() -> new RoomException(StanzaError.of(Condition.SERVICE_UNAVAILABLE)));
    }

    private boolean isConfirmed(Iq iq) {
        return iq.isRequest()
                && iq.children().size() == 1
                && extensions.stream()
                        .anyMatch(each -> each.answersForOccupant(iq.children().get(0)));
    }

    /** Forwards an IQ request or reply between two occupants. */
    private void forward(Iq iq, FullJid to, ConnectedPeer sender) throws RoomException {
        LiveRoom live = store.at(to.bareJid());
        Occupant own = live.occupantOf(store.sessionOf(iq, sender));
        if (own == null && !iq.isRequest()) {
            // A request that was in flight when its recipient's session ended can reach the next session with that JID.
            own = occupantWithJid(live, iq.from());
        }
        boolean isDisco = iq.content().hasChild("query", RoomDiscovery.INFO)
                || iq.content().hasChild("query", RoomDiscovery.ITEMS);
        RoomException.when(own == null && isDisco, Condition.BAD_REQUEST, "only occupants may query other occupants");
        if (own == null) {
            throw new RoomException(RoomPresenceHandler.notAnOccupant());
        }
        Occupant receiver = RoomException.ifNull(
                live.byNickname(to.resource()), Condition.ITEM_NOT_FOUND, "no occupant has this nickname");
        RoomException.when(
                !receiver.nick().equals(own.nick())
                        && !store.rules(live).sees(live.address(), receiver.jid(), own.jid()),
                Condition.ITEM_NOT_FOUND,
                "no occupant has this nickname");
        if ((receiver.nick().equals(own.nick()) && isConfirmed(iq))
                || (iq.isRequest() && store.rules(live).confirmsRequest(live.address(), own, receiver, iq))) {
            reply(iq, sender);
            return;
        }
        if (iq.isRequest()) {
            RoomRules rules = store.rules(live);
            RoomException.ifPresent(rules.checkRequest(live.address(), rules.withCurrentRole(live.address(), own), iq));
            RoomException.when(
                    rules.awaitsSuccessor(receiver),
                    Condition.RECIPIENT_UNAVAILABLE,
                    "another instance is taking over from this occupant; try again");
        }
        if (OccupantVCardPepForwarder.isForAccount(iq) && receiver.jid().local() != null) {
            // Pass no source to the router. The account's reply is then routed back through the room, instead of being
            // delivered directly to the requester.
            RoomException.ifPresent(router.routeOnBehalfOf(
                    own.jid(), OccupantVCardPepForwarder.request(iq, live, own, receiver), null));
            return;
        }
        Iq passed = withoutReporter(iq).withFrom(live.occupantJid(own.nick())).withTo(receiver.jid());
        if (iq.isRequest()) {
            store.rules(live)
                    .beforeRequest(live.address(), own, receiver, iq)
                    .forEach(each -> router.route(each, null));
            Iq request = store.rules(live).request(live.address(), own, passed);
            RoomException.ifPresent(router.routeOnBehalfOf(own.jid(), marked(request, own), sender));
        } else {
            router.route(toRequester(passed, live.sessions(receiver.nick())), sender);
        }
    }

    private static @Nullable Occupant occupantWithJid(LiveRoom live, @Nullable Jid jid) {
        return live.occupants().stream()
                .filter(each -> each.jid().equals(jid))
                .findFirst()
                .orElse(null);
    }

    /** Delivers the server's error for a forwarded request to the requester, in the name of the queried occupant. */
    void forwardBounce(Iq error, FullJid to) {
        LiveRoom live = store.at(to.bareJid());
        Occupant requester = live.byNickname(to.resource());
        Occupant queried = occupantWithJid(live, error.from());
        if (requester != null && queried != null) {
            Iq passed = conditionOnly(error)
                    .withFrom(live.occupantJid(queried.nick()))
                    .withTo(requester.jid());
            router.route(toRequester(passed, live.sessions(requester.nick())), null);
        }
    }

    /**
     * Delivers the reply to a vCard or PEP request, which the room had forwarded to an occupant's account, to the
     * occupant who sent the request.
     */
    void forwardAccountReply(Iq iq, FullJid to) {
        Iq reply = OccupantVCardPepForwarder.reply(conditionOnly(iq), store.at(to.bareJid()), to.resource());
        if (reply != null) {
            router.route(reply, null);
        }
    }

    /**
     * Removes the attribute {@code by} from an error (RFC 6120 8.3.2), because it would disclose the real JID of the
     * occupant who answers.
     */
    private static Iq withoutReporter(Iq iq) {
        Element error = iq.isError() ? iq.child("error", Namespaces.CLIENT) : null;
        return error == null || error.attribute("by") == null ? iq : conditionOnly(iq);
    }

    /** Reduces an error to its type, its condition and an unknown outcome, because its text may name the occupant's account or server. */
    private static Iq conditionOnly(Iq iq) {
        Element error = iq.isError() ? iq.child("error", Namespaces.CLIENT) : null;
        if (error == null) {
            return iq;
        }
        Element.Builder bare = Element.of("error", Namespaces.CLIENT).attribute("type", error.attribute("type"));
        for (Condition condition : Condition.values()) {
            if (error.child(condition.elementName(), Namespaces.STANZA_ERRORS) != null) {
                bare.child(Element.of(condition.elementName(), Namespaces.STANZA_ERRORS)
                        .build());
            }
        }
        Element text = error.child("text", Namespaces.STANZA_ERRORS);
        if (text != null && StanzaError.reportsUnknownOutcome(text.text())) {
            bare.child(Element.of("text", Namespaces.STANZA_ERRORS)
                    .text(StanzaError.UNKNOWN_OUTCOME)
                    .build());
        }
        return new Iq(iq.type(), iq.to(), iq.from(), iq.id(), iq.lang(), Payload.of(bare.build()));
    }

    /**
     * Prefixes the ID of a forwarded IQ request with a marker that identifies the requester's session. The reply is
     * addressed only to a nickname, which several sessions may share, so the marker selects the session. A request from
     * the nickname's primary session needs no marker.
     */
    private static Iq marked(Iq request, Occupant requester) {
        return requester.primary()
                ? request
                : new Iq(
                        request.type(),
                        request.to(),
                        request.from(),
                        mark(requester) + request.id(),
                        request.lang(),
                        request.content());
    }

    private static Iq toRequester(Iq reply, List<Occupant> sessions) {
        for (Occupant each : sessions) {
            String mark = mark(each);
            if (reply.id().startsWith(mark)) {
                return new Iq(
                        reply.type(),
                        each.jid(),
                        reply.from(),
                        reply.id().substring(mark.length()),
                        reply.lang(),
                        reply.content());
            }
        }
        return reply;
    }

    private static String mark(Occupant occupant) {
        return occupant.marker() + "~";
    }
}
