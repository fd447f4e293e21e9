package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import java.time.Instant;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionReplica;
import org.trestle.xmpp.session.StanzaRouter;
import org.trestle.xmpp.session.StanzaSource;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Routes stanzas (RFC 6120 10, RFC 6121 8) by their address and this node's view of the directory. It runs on any event
 * loop, takes no locks, and does not parse payloads.
 */
public final class Router implements StanzaRouter {
    private final Directory directory;
    private final LocalDomains domains;
    private final DomainClassifier domainClassifier;
    private final LocalServices services;
    private final PeerPriorities priorities;
    private final RouteMeters meters;
    private final StanzaBouncer bounces;
    private final NodeBus bus;
    private final BusLink link;
    private final PresenceTracker presenceTracker;
    private final RemoteBackpressure holds;
    private final StanzaDispatcher delivery;
    private final BareJidRouting accounts;
    private final ComponentRouter components;
    private final RouteHooks hooks;
    private final CarbonRouting carbons;
    private final UndeliveredStanzaPolicy undelivered;
    private final ReturnedStanzaHandler returns;
    private final FailoverBuffer failoverBuffer;
    private volatile BiPredicate<NodeId, ByteBuf> frameInterceptor = (node, frame) -> false;
    private final Subscription subscription;
    private final Subscription bufferSubscription;

    /**
     * Offers every frame from another node to {@code interceptor} first, which returns whether it has consumed the frame.
     * Must be called before the first frame arrives.
     */
    public void interceptFrames(BiPredicate<NodeId, ByteBuf> interceptor) {
        frameInterceptor = interceptor;
        bus.receiveLate((node, frame) -> receivedFromLostNode(node, frame));
    }

    /** Creates the router and starts receiving frames from other nodes. */
    public Router(RouterParts parts) {
        directory = parts.cluster().directory();
        domains = parts.domains();
        hooks = parts.hooks();
        priorities = parts.priorities();
        services = parts.services();
        domainClassifier = new DomainClassifier(domains, directory, parts.isComponent(), services.domains()::serves);
        meters = new RouteMeters(parts.registry());
        bounces = new StanzaBouncer((reply, source) -> dispatch(new Envelope(reply, source, 0), null), meters);
        link = new BusLink(parts.cluster().bus(), domains, meters);
        presenceTracker = new PresenceTracker(parts, link, meters);
        holds = new RemoteBackpressure(parts);
        failoverBuffer = new FailoverBuffer(
                directory,
                parts.cluster().bus(),
                parts.memory(),
                parts.endpoints()::isExpected,
                new FailoverBuffer.Listener() {
                    @Override
                    public void deliver(Binding to, RecipientMode recipient, Envelope transit) {
                        if (!delivery.to(to, recipient, transit)) {
                            ended(to.session(), recipient, transit);
                        }
                    }

                    @Override
                    public void ended(String session, RecipientMode recipient, Envelope transit) {
                        delivery.endpointEnded(session, recipient, transit);
                    }
                });
        delivery = new StanzaDispatcher(parts, failoverBuffer, link, presenceTracker, bounces, meters, this::dispatch);
        carbons = new CarbonRouting(directory, hooks, delivery);
        accounts = new BareJidRouting(directory, delivery, carbons, hooks, services, bounces, meters);
        presenceTracker.announceWith((endpoint, unavailable) -> {
            if (hooks.applyFilters(unavailable, null) == null) {
                delivery.deliverLocally(endpoint, RecipientMode.EACH, new Envelope(unavailable, null, 0));
            }
        });
        undelivered = new UndeliveredStanzaPolicy(directory, bounces, meters);
        components = new ComponentRouter(parts, link, delivery, bounces, meters, this::handleUnknownOutcome);
        returns = new ReturnedStanzaHandler(
                directory, domains, delivery, undelivered, bounces, meters, this::dispatch, components::isOwn);
        subscription = directory.listen(presenceTracker);
        bufferSubscription = directory.listen(failoverBuffer);
        parts.endpoints().onRemoved(presenceTracker::removed);
        bus = parts.cluster().bus();
        bus.onReturned(returns::returned);
        bus.receive(this::received);
    }

    @Override
    public void route(Stanza stanza, @Nullable StanzaSource source) {
        RouteHooks.Refusal refusal = hooks.applyFilters(stanza, source);
        if (refusal != null) {
            refused(Envelope.of(stanza, source), refusal);
        } else if (stanza instanceof Message message) {
            message(message, source);
        } else {
            dispatch(Envelope.of(stanza, source), null);
        }
    }

    @Override
    public void sendReceipts() {
        components.sendReceipts();
    }

    @Override
    public void rerouteUnwritten(Stanza stanza, StanzaSource source, String connection) {
        components.rerouteUnwritten(stanza, source, connection);
    }

    @Override
    public void componentDisconnected(String domain) {
        components.componentDisconnected(domain);
    }

    @Override
    public void componentConnectionClosed(String connection) {
        components.connectionClosed(connection);
    }

    @Override
    public void sessionArrived(Binding routeToLocalDomain) {
        failoverBuffer.arrived(routeToLocalDomain);
    }

    @Override
    public Set<SessionReplica.PresenceSender> presenceSenders(ClientSession session) {
        return presenceTracker.presenceSenders(session);
    }

    @Override
    public void restorePresenceSenders(ClientSession session, Set<SessionReplica.PresenceSender> known) {
        presenceTracker.restorePresenceSenders(session, known);
    }

    @Override
    public boolean routeWhenServing(Message message) {
        return link.keepUntilServing(new Frame.RoutedStanza(RecipientMode.ADDRESS, 0, null, "", 0, message));
    }

    @Override
    public void routeWhenServing(String session, Stanza stanza, String sender, int number) {
        if (!link.keepUntilServing(new Frame.RoutedStanza(RecipientMode.ONLY, 0, session, sender, number, stanza))) {
            meters.dropped(StanzaDropReason.FRAME);
        }
    }

    @Override
    public void rerouteUnacknowledged(Stanza stanza, boolean copy, Instant at, long position, String session) {
        if (!(stanza instanceof Message message)) {
            undelivered.bounceOrDrop(stanza);
        } else if (undelivered.isDeliveredToOtherResource(message, copy, position, session)) {
            meters.dropped(StanzaDropReason.ELSEWHERE);
        } else {
            // The hop count is 1 because the message was already stamped and carbon-copied when it was first routed.
            dispatch(new Envelope(undelivered.withDelayStamp(message, at), null, 1), session);
        }
    }

    /** Handles a stanza that a component may or may not have received. */
    private void handleUnknownOutcome(Envelope transit) {
        returns.handleUnknownComponentOutcome(transit.stanza());
    }

    private void refused(Envelope transit, RouteHooks.Refusal refusal) {
        StanzaError error = refusal.error();
        if (error == null) {
            meters.dropped(StanzaDropReason.SCREENED);
        } else {
            bounces.bounce(transit.asSent(), error);
        }
    }

    /** Routes a message. The server's own messages, which have no source, get no stanza ID here and no sent carbons. */
    private void message(Message message, @Nullable StanzaSource source) {
        Jid to = receiver(message);
        DomainKind server = domainClassifier.of(to.domain());
        Message stamped = message;
        BareJid account = source == null || server != DomainKind.ACCOUNTS ? null : account(to);
        if (account != null) {
            stamped = hooks.sanitized(message, account);
            if (directory.bindings(account.toString()).size() > 1) {
                stamped = hooks.stamped(stamped, account);
            }
        }
        Envelope transit = Envelope.of(stamped, source);
        dispatch(server, to, transit, null);
        if (source instanceof ClientSession session) {
            carbons.sent(session.address(), message, transit);
        }
    }

    private static @Nullable BareJid account(Jid to) {
        if (to instanceof FullJid routeToFullJid) {
            return routeToFullJid.bareJid();
        }
        return to instanceof BareJid bare ? bare : null;
    }

    static Jid receiver(Stanza stanza) {
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a routed stanza must have a recipient");
        }
        return to;
    }

    /** @param excludedEndpoint an endpoint that was found to be closed, although the directory may still list it */
    private void dispatch(Envelope transit, @Nullable String excludedEndpoint) {
        Jid to = receiver(transit.stanza());
        dispatch(domainClassifier.of(to.domain()), to, transit, excludedEndpoint);
    }

    private void dispatch(DomainKind server, Jid to, Envelope transit, @Nullable String excludedEndpoint) {
        switch (server) {
            case ACCOUNTS -> routeToLocalDomain(to, transit, excludedEndpoint);
            case COMPONENT -> components.route(to.domain(), transit, excludedEndpoint);
            case SERVICE -> {
                meters.count(RouteOutcome.SERVED);
                services.domains().handle(transit.stanza(), to, transit.source());
            }
            case ANOTHER_SERVER ->
                bounces.bounce(
                        transit.asSent(),
                        Condition.REMOTE_SERVER_NOT_FOUND,
                        "this server does not reach " + to.domain());
        }
    }

    private void routeToLocalDomain(Jid to, Envelope transit, @Nullable String excludedEndpoint) {
        if (to instanceof FullJid routeToFullJid) {
            routeToFullJid(routeToFullJid, transit, excludedEndpoint);
        } else if (to instanceof BareJid account) {
            account(account, transit, excludedEndpoint);
        } else {
            domain((DomainJid) to, transit);
        }
    }

    /** RFC 6121 8.5.3. */
    private void routeToFullJid(FullJid to, Envelope transit, @Nullable String excludedEndpoint) {
        if (transit.stanza() instanceof Presence presence && BareJidRouting.isSubscription(presence.type())) {
            account(to.bareJid(), transit, excludedEndpoint);
            return;
        }
        Binding binding = directory.binding(to.bareJid().toString(), to.resource());
        if (binding == null || binding.session().equals(excludedEndpoint)) {
            routeToUnboundResource(to, transit, excludedEndpoint);
        } else if (!delivery.to(binding, RecipientMode.ADDRESS, transit)) {
            if (delivery.isHere(binding.node())) {
                routeToUnboundResource(to, transit, binding.session());
            } else {
                bounces.bounce(transit.stanza(), StanzaBouncer.NODE_UNREACHABLE);
            }
        } else if (transit.stanza() instanceof Message message) {
            String receiver = binding.session();
            carbons.received(
                    to.bareJid(), message, transit, other -> other.session().equals(receiver));
        }
    }

    /**
     * Handles a stanza for a resource that is not bound (RFC 6121 8.5.3.2). A chat message goes to the account,
     * presence is dropped, and anything else is bounced.
     */
    private void routeToUnboundResource(FullJid to, Envelope transit, @Nullable String excludedEndpoint) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Message message && message.type() == Message.Type.CHAT) {
            accounts.message(to.bareJid(), message, transit, excludedEndpoint);
        } else if (stanza instanceof Presence) {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        } else {
            bounces.bounce(stanza, StanzaBouncer.SERVICE_UNAVAILABLE);
        }
    }

    /** RFC 6121 8.5.2. */
    private void account(BareJid to, Envelope transit, @Nullable String excludedEndpoint) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Message message) {
            accounts.message(to, message, transit, excludedEndpoint);
        } else if (stanza instanceof Presence presence) {
            accounts.presence(to, presence, transit);
        } else {
            meters.count(RouteOutcome.SERVED);
            services.account((Iq) stanza, to, transit.source());
        }
    }

    /** RFC 6121 8.3 and 8.4: the server itself. */
    private void domain(DomainJid to, Envelope transit) {
        Stanza stanza = transit.stanza();
        if (stanza instanceof Iq iq && (to.resource() == null || !iq.isRequest())) {
            meters.count(RouteOutcome.SERVED);
            services.server(iq, transit.source());
        } else if (stanza instanceof Presence) {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        } else {
            bounces.bounce(stanza, StanzaBouncer.SERVICE_UNAVAILABLE);
        }
    }

    /**
     * Handles the last frames of a lost node. Stanzas among them are dropped, because they were returned to that node
     * or will be resent by its clients.
     */
    private void receivedFromLostNode(NodeId node, ByteBuf bytes) {
        if (!frameInterceptor.test(node, bytes)) {
            Frame frame = decoded(bytes);
            if (frame != null && !components.handleControlFrame(frame)) {
                meters.dropped(StanzaDropReason.FRAME);
            }
        }
    }

    private @Nullable Frame decoded(ByteBuf bytes) {
        try {
            return FrameCodec.decode(bytes);
        } catch (IllegalArgumentException malformed) {
            meters.dropped(StanzaDropReason.FRAME);
            return null;
        }
    }

    private void received(NodeId node, ByteBuf bytes) {
        if (frameInterceptor.test(node, bytes)) {
            return;
        }
        Frame frame = decoded(bytes);
        if (frame == null || components.handleControlFrame(frame)) {
            return;
        }
        if (frame instanceof Frame.RoutedStanza carried) {
            carried(node, carried, null);
        } else if (frame instanceof Frame.Tracked tracked) {
            carried(node, tracked.routed(), components.receipt(tracked));
        } else if (frame instanceof Frame.FlowControl flow) {
            holds.flow(node, flow);
        } else if (frame instanceof Frame.PresenceSeen seen) {
            presenceTracker.seen(seen);
        }
    }

    private void carried(NodeId node, Frame.RoutedStanza carried, RemoteSource.@Nullable Receipt receipt) {
        Stanza stanza = carried.stanza();
        StanzaSource source =
                new RemoteSource(link, node, sourceOf(stanza), carried.session(), priorityOf(carried), receipt);
        Envelope transit = new Envelope(stanza, source, carried.hops() + 1, carried.session(), carried.number());
        if (carried.recipient() == RecipientMode.ADDRESS) {
            dispatch(transit, null);
        } else {
            delivery.arrived(carried.endpoint(), carried.recipient(), transit);
        }
    }

    private Priority priorityOf(Frame.RoutedStanza carried) {
        Priority sender = carried.sender() == null ? priorities.ofUnknownSender(carried.stanza()) : carried.sender();
        return sender == null ? Priority.RESERVED : sender;
    }

    /** Returns the address to pause: a session's full JID, or a component's domain for any address in it. */
    private Jid sourceOf(Stanza stanza) {
        Jid from = stanza.from();
        if (from == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a sender");
        }
        return domains.test(from.domain()) ? from : Jid.of(from.domain());
    }

    /** Returns whether an audience on this node has the presence of an address. For tests and the console. */
    public boolean isRemembered(String audience, Jid from) {
        return presenceTracker.isRemembered(audience, from);
    }

    /** Called about once a second. */
    public void tick() {
        presenceTracker.verifySenders();
        components.tick();
    }

    /**
     * Stops listening to the directory and accepting returned frames. The next server on this node receives those
     * frames.
     */
    public void close() {
        bus.onReturned(null);
        subscription.close();
        components.close();
        bufferSubscription.close();
    }
}
