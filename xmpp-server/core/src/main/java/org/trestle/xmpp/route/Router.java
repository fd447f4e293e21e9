package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.ForwardedSource;
import org.trestle.xmpp.endpoint.OriginatorSource;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.route.MessageArchiver.Takeover;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.route.component.ComponentDelivery;
import org.trestle.xmpp.route.component.ComponentRouter;
import org.trestle.xmpp.route.component.ComponentTrafficRegistry;
import org.trestle.xmpp.route.delivery.CommittedMessageDispatcher;
import org.trestle.xmpp.route.delivery.DeletedAccountTracker;
import org.trestle.xmpp.route.delivery.FailoverBuffer;
import org.trestle.xmpp.route.delivery.FailoverRouter;
import org.trestle.xmpp.route.delivery.LeaseFence;
import org.trestle.xmpp.route.delivery.OpenRequestTracker;
import org.trestle.xmpp.route.delivery.PresenceTracker;
import org.trestle.xmpp.route.delivery.RefusedStanzas;
import org.trestle.xmpp.route.delivery.ReturnedStanzaHandler;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;
import org.trestle.xmpp.route.delivery.UndeliveredStanzaPolicy;
import org.trestle.xmpp.route.presence.PresenceBroadcaster;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PresenceBroadcasts;
import org.trestle.xmpp.session.PresenceRules;

/**
 * Admits stanzas, and routes them by the kind of their domain (RFC 6120 10). {@link AccountRouter} has the rules for the domains with
 * accounts. Both run on any event loop.
 */
public final class Router implements StanzaRouter {
    private final RouterDependencies dependencies;
    private final ClusterSessionDirectory directory;

    private final DomainClassifier domainClassifier;
    private final LocalStanzaHandler services;
    private final RouteMeters meters;
    private final StanzaBouncer bounces;
    private final NodeBus bus;
    private final RoutingFrameSender link;
    private final PresenceTracker presenceTracker;
    private final PresenceBroadcaster broadcaster;
    private final StanzaDispatcher delivery;
    private final LeaseFence fence;
    private final OpenRequestTracker requests;

    private final ComponentRouter components;
    private final ComponentTrafficRegistry traffic;
    private final RouteHooks hooks;
    private final RefusedStanzas refusedStanzas = new RefusedStanzas();
    private final DeletedAccountTracker deletedAccounts;
    private final UndeliveredStanzaPolicy undelivered;
    private final OriginatorRestrictions restrictions;
    private final CarbonRouting carbons;
    private final AccountRouter accounts;

    private final ReturnedStanzaHandler returnedStanzas;
    private final FailoverRouter failover;
    private final CommittedMessageDispatcher logDispatcher;
    private final DeliveryPaths paths;
    private final ListenerRegistration subscription;
    private final ListenerRegistration bufferSubscription;
    private final ListenerRegistration leaseSubscription;

    /**
     * Creates the router. It receives nothing from other nodes until {@link #receiveFrames} is called.
     *
     * @param isComponent whether a component may connect as a domain; stanzas for such a domain are not treated as
     *     remote even while the component is disconnected
     * @param services handles the stanzas that the server answers itself
     * @param subscriptions knows the presence subscriptions of the accounts
     * @param hooks the routing hooks of the features
     */
    public Router(
            RouterDependencies dependencies,
            Predicate<String> isComponent,
            LocalStanzaHandler services,
            PresenceRules subscriptions,
            RouteHooks hooks) {
        this.dependencies = dependencies;
        directory = dependencies.cluster().directory();
        LocalDomains domains = dependencies.domains();
        this.hooks = hooks;
        this.services = services;
        domainClassifier = new DomainClassifier(domains, directory, isComponent, services.domains()::serves);
        restrictions =
                new OriginatorRestrictions(domainClassifier, dependencies.priorities(), dependencies.delivery(), hooks);
        meters = new RouteMeters(dependencies.registry());
        traffic = new ComponentTrafficRegistry(isComponent, dependencies.registry());
        bounces = new StanzaBouncer(reply -> dispatch(reply, null), meters, traffic::onReturned);
        link = new RoutingFrameSender(dependencies.cluster().bus(), domains, meters);
        presenceTracker = new PresenceTracker(
                dependencies,
                link,
                meters,
                subscriptions,
                domain -> !isLocalDomain(domain),
                address -> domainClassifier.of(address.domain()) == DomainKind.COMPONENT,
                this,
                this::sendUnavailable);
        broadcaster = new PresenceBroadcaster(
                dependencies, link, subscriptions, hooks::blocks, presenceTracker, meters, this);
        presenceTracker.sessions().setBroadcasts(broadcaster);

        FailoverBuffer failoverBuffer =
                new FailoverBuffer(dependencies, this::realAddressesOf, new FailoverBuffer.Listener() {
                    @Override
                    public void deliver(Binding to, RecipientSelectionMode recipient, Envelope envelope) {
                        if (!delivery.deliverTo(to, recipient, envelope)) {
                            ended(to.session(), recipient, envelope);
                        } else if (!to.waiting() && !(envelope.source() instanceof OtherNodeStanzaSource)) {
                            delivery.refreshIfSenderHasMoved(envelope);
                        }
                    }

                    @Override
                    public void ended(String session, RecipientSelectionMode recipient, Envelope envelope) {
                        bufferedRecipientEnded(session, recipient, envelope);
                    }

                    @Override
                    public void overflowed(RecipientSelectionMode recipient, Envelope envelope) {
                        if (recipient == RecipientSelectionMode.EACH
                                && envelope.stanza() instanceof Message
                                && envelope.recipient() instanceof FullJid) {
                            meters.dropped(StanzaDropReason.COPY); // A carbon copy has no sender to tell.
                        } else {
                            bounces.bounce(envelope, StanzaBouncer.QUEUE_FULL);
                        }
                    }
                });
        deletedAccounts = new DeletedAccountTracker(dependencies.cluster().tables(), directory);
        undelivered = new UndeliveredStanzaPolicy(directory, bounces, meters);
        fence = new LeaseFence(dependencies.delivery().leases(), meters);
        requests = new OpenRequestTracker(
                dependencies, bounces, domain -> domainClassifier.of(domain) == DomainKind.SERVICE);
        delivery = new StanzaDispatcher(
                dependencies,
                failoverBuffer,
                link,
                presenceTracker,
                fence,
                requests,
                bounces,
                undelivered,
                meters,
                this::reroute);
        carbons = new CarbonRouting(directory, hooks, delivery);
        accounts = new AccountRouter(directory, delivery, carbons, services, hooks, bounces, meters);
        components = new ComponentRouter(
                dependencies, presenceTracker.awaited(), link, delivery, requests, bounces, traffic, meters);
        dependencies
                .handover()
                .setRouting(new HandoverRouting(
                        hooks, delivery, components, presenceTracker.ends(), dependencies.endpoints(), this));
        returnedStanzas = new ReturnedStanzaHandler(
                directory,
                domains,
                delivery,
                undelivered,
                bounces,
                refusedStanzas,
                deletedAccounts,
                meters,
                this::reroute,
                components::isOwn);
        failover = new FailoverRouter(
                failoverBuffer,
                presenceTracker.sessions(),
                requests,
                link,
                undelivered,
                this::reroute,
                meters,
                hooks::lastRoomMessageOf,
                dependencies.waiting(),
                bounces,
                components::route);
        logDispatcher = new CommittedMessageDispatcher(
                dependencies, link, bounces, failover, meters, hooks.beforeLogDelivery());
        hooks.logRouter(new CommittedMessageRouter(directory, hooks, logDispatcher));
        paths = new ClusterDeliveryPaths(
                dependencies.cluster(),
                dependencies.delivery(),
                domainClassifier,
                this::realAddressesOf,
                failoverBuffer,
                services,
                hooks);
        subscription = directory.listen(presenceTracker.ends());
        presenceTracker.ends().awaitDisconnectedComponents();
        leaseSubscription = dependencies
                .delivery()
                .leases()
                .onEnded((address, session) -> presenceTracker.ends().onLeaseEnded(address));
        bufferSubscription = directory.listen(failoverBuffer);
        bus = dependencies.cluster().bus();
        bus.onReturned(this::handleReturned);
    }

    /** If its sender has continued on another node, a buffered stanza may have been answered or overtaken there. */
    private void bufferedRecipientEnded(String session, RecipientSelectionMode recipient, Envelope envelope) {
        if (recipient != RecipientSelectionMode.EACH
                && (envelope.source() instanceof Endpoint sender
                        ? sender.willResend()
                        : envelope.ticket().isOwed())) {
            failover.rerouteUnacknowledged(
                    envelope.stanza(), false, dependencies.timers().now(), 0, session, envelope);
        } else {
            delivery.endpointEnded(session, recipient, envelope);
        }
    }

    /** @param session the recipient, or null if it is a component */
    private void sendUnavailable(@Nullable Endpoint session, Envelope unavailable) {
        if (hooks.applyFilters(unavailable.stanza(), null) != null) {
            if (session != null) {
                session.onLoop(
                        () -> presenceTracker.onUnavailable((Presence) unavailable.stanza(), unavailable, session));
            }
            return;
        }
        if (session == null) {
            components.route(unavailable.recipient().domain(), unavailable);
        } else {
            delivery.deliverLocally(session, RecipientSelectionMode.EACH, unavailable);
        }
    }

    /** Returns the addresses for which an address stands, such as the occupants of a room. */
    private List<Jid> realAddressesOf(Jid address) {
        return domainClassifier.of(address.domain()) == DomainKind.SERVICE
                ? services.domains().realAddressesOf(address)
                : List.of(address);
    }

    private void handleReturned(NodeBus.ReturnedFrame returned) {
        if (FrameType.of(returned.frame()) == FrameType.FEDERATION) {
            dependencies
                    .delivery()
                    .remoteDomains()
                    .returned(
                            returned.frame(),
                            Duration.between(
                                    returned.at(), dependencies.timers().now()),
                            stanza -> fence.discards(stanza, returned.at(), returned.acknowledged()));
        } else {
            returnedStanzas.returned(returned);
        }
    }

    /** Returns whether this server hosts the canonical domain, for accounts, a component or a service. */
    public boolean isLocalDomain(String domain) {
        return domainClassifier.of(domain) != DomainKind.ANOTHER_SERVER;
    }

    /** Returns whether the canonical domain is that of a service which users of other servers may reach. */
    public boolean isFederatedService(String domain) {
        return domainClassifier.of(domain) == DomainKind.SERVICE
                && services.domains().federates(domain);
    }

    /** Starts receiving frames from other nodes. {@code replication} gets the records of each replication frame. */
    public void receiveFrames(BiConsumer<NodeId, ByteBuf> replication) {
        new FrameDispatcher(
                        dependencies,
                        link,
                        envelope -> dispatch(envelope, null),
                        delivery,
                        components,
                        presenceTracker.components(),
                        broadcaster,
                        replication,
                        meters)
                .start(bus);
    }

    /** Forgets what the router knows about a removed endpoint. Runs on that endpoint's event loop. */
    public void onEndpointRemoved(Endpoint endpoint) {
        if (endpoint instanceof ClientSession session) {
            presenceTracker.sessions().onRemoved(session);
            broadcaster.unwatch(session);
        }
    }

    public PresenceBroadcasts broadcasts() {
        return broadcaster;
    }

    public ComponentDelivery componentDelivery() {
        return components;
    }

    @Override
    public void repeatPresenceTo(String remoteDomain) {
        broadcaster.repeatTo(remoteDomain);
    }

    @Override
    public DeliveryPaths paths() {
        return paths;
    }

    public FailoverRouter failover() {
        return failover;
    }

    @Override
    public void route(Stanza stanza, @Nullable StanzaSource source) {
        RouteHooks.Refusal refusal = hooks.applyFilters(stanza, source);
        if (refusal != null) {
            refused(Envelope.of(stanza, source), refusal);
        } else if (stanza instanceof Message message) {
            routeMessage(message, source);
        } else {
            dispatch(Envelope.of(stanza, source), null);
        }
    }

    @Override
    public @Nullable CompletionStage<Optional<StanzaError>> prepareRequest(Iq request, Jid sender) {
        return dependencies.handover().recorder().recordRequest(request, sender);
    }

    @Override
    public void routeReceived(Stanza received, Endpoint sender) {
        if (dependencies.pools().isFenced(received, sender)) {
            meters.dropped(StanzaDropReason.FENCED);
            return;
        }
        Stanza stanza = dependencies.handover().recorder().onReceived(received, sender);
        if (stanza == null) {
            return;
        }
        if (stanza instanceof Iq iq && iq.isRequest()) {
            requests.whileRouting(iq, () -> route(iq, sender));
            return;
        }
        int number = sender.sequenceNumber();
        if (number == 0 || !isNumberedPresence(stanza)) {
            route(stanza, sender);
            return;
        }
        Envelope envelope = Envelope.numbered(stanza, sender);
        RouteHooks.Refusal refusal = hooks.applyFilters(stanza, sender);
        if (refusal == null) {
            dispatch(envelope, null);
        } else {
            refused(envelope, refusal);
        }
    }

    private boolean isNumberedPresence(Stanza stanza) {
        return stanza instanceof Presence
                && isLocalDomain(Envelope.recipient(stanza).domain());
    }

    @Override
    public @Nullable StanzaError routeOnBehalfOf(Jid originator, Stanza stanza, @Nullable StanzaSource source) {
        RouteHooks.Refusal refusal = restrictions.check(originator, stanza);
        if (refusal == null) {
            // The originator pays for the link to another server that the stanza may open.
            boolean opensLink = (source == null || source instanceof ForwardedSource)
                    && !isLocalDomain(Envelope.recipient(stanza).domain());
            if (opensLink) {
                route(stanza, new OriginatorSource(dependencies.priorities().principal(originator)));
            } else if (source instanceof ForwardedSource forwarded) {
                return forward(stanza, originator, forwarded);
            } else {
                route(stanza, source);
            }
            return null;
        }
        meters.dropped(StanzaDropReason.SCREENED);
        return refusal.error();
    }

    private @Nullable StanzaError forward(Stanza stanza, Jid originator, ForwardedSource source) {
        // One connection of a component receives the copies for all its addresses, and would take them for duplicates.
        boolean needsOwnSequence = source.index() > 0
                && domainClassifier.of(Envelope.recipient(stanza).domain()) == DomainKind.COMPONENT;
        String sequenceId = needsOwnSequence
                ? new SequenceId(source.sequenceId())
                        .inQueue("copy" + source.index())
                        .text()
                : source.sequenceId();
        Envelope envelope = new Envelope(
                stanza,
                null,
                0,
                sequenceId,
                source.sequenceNumber(),
                source.sender().mayBeResending(),
                null);
        RouteHooks.Refusal refusal = hooks.applyFilters(stanza, null);
        MessageArchiver archiver = hooks.archiver();
        try {
            if (refusal != null) {
                refused(envelope, refusal);
            } else if (archiver == null
                    || !(stanza instanceof Message message && isArchivedService(message.from()))
                    || !archiver.archiveForwarded(message, originator, source)) {
                dispatch(envelope, null);
            }
            return null;
        } catch (StanzaErrorException notArchived) {
            return notArchived.error();
        }
    }

    @Override
    public boolean isServiceDomain(String domain) {
        return domainClassifier.of(domain) == DomainKind.SERVICE;
    }

    private boolean isArchivedService(@Nullable Jid address) {
        return address != null && services.domains().archivesPrivateMessages(address.domain());
    }

    @Override
    public void refuse(Stanza stanza, StanzaError error, String sequenceId, int sequenceNumber) {
        bounces.bounce(new Envelope(stanza, null, 0, sequenceId, sequenceNumber), error);
    }

    @Override
    public void routeRefusal(Stanza error, String sequenceId, int sequenceNumber) {
        bounces.send(error, sequenceId, sequenceNumber);
    }

    @Override
    public boolean routeWhenServing(Message message, StanzaOrigin origin) {
        return link.keepUntilServing(new Frame.RoutedStanza(
                RecipientSelectionMode.ADDRESS, 0, null, origin.sequenceId(), origin.sequenceNumber(), message));
    }

    private void refused(Envelope envelope, RouteHooks.Refusal refusal) {
        StanzaError error = refusal.error();
        if (error == null) {
            meters.dropped(StanzaDropReason.SCREENED);
        } else {
            if (refusal.isReported() && envelope.source() instanceof Endpoint sender) {
                sender.reportRefusal(envelope.stanza(), error);
            }
            bounces.bounce(envelope, error);
        }
    }

    /** Routes a message. The server's own messages, which have no source, get no stanza ID here and no sent carbons. */
    private void routeMessage(Message message, @Nullable StanzaSource source) {
        Jid to = Envelope.recipient(message);
        DomainKind kind = domainClassifier.of(to.domain());
        Message stamped = message;
        BareJid account = source == null || kind != DomainKind.ACCOUNTS ? null : account(to);
        if (account != null) {
            stamped = hooks.sanitized(message, account);
        }
        MessageArchiver archiver = hooks.archiver();
        Takeover takeover = archiver != null
                        && source instanceof Endpoint sender
                        && (kind != DomainKind.SERVICE || (to instanceof FullJid && isArchivedService(to)))
                ? archiver.archive(stamped, sender, kind)
                : Takeover.NONE;
        if (takeover == Takeover.ALL) {
            return;
        }
        if (account != null && directory.bindings(account.toString()).size() > 1) {
            stamped = hooks.stamped(stamped, account);
        }
        Envelope envelope = Envelope.of(stamped, source);
        dispatch(kind, to, envelope, null);
        if (takeover == Takeover.NONE && source instanceof ClientSession session) {
            carbons.sent(session.address(), message, envelope);
        } else if (takeover == Takeover.NONE
                && source instanceof Endpoint
                && message.from() instanceof BareJid user
                && dependencies.domains().test(user.domain())) {
            // A privileged gateway has sent the message in this user's name (XEP-0356).
            carbons.sent(user, message, envelope);
        }
    }

    private static @Nullable BareJid account(Jid to) {
        if (to instanceof FullJid full) {
            return full.bareJid();
        }
        return to instanceof BareJid bare ? bare : null;
    }

    /** Routes a stanza again that has missed its endpoint. The name of a deleted account may belong to somebody else by now. */
    private void reroute(Envelope envelope, String endpoint) {
        if (deletedAccounts.hasLostAccount(endpoint)) {
            undelivered.refuseForDeletedAccount(envelope, false);
        } else {
            dispatch(envelope, endpoint);
        }
    }

    /**
     * Routes a stanza according to its recipient's address.
     *
     * @param excludedEndpoint an endpoint that was found to be closed, although the directory may still list it
     */
    private void dispatch(Envelope envelope, @Nullable String excludedEndpoint) {
        refusedStanzas.observe(envelope);
        Jid to = envelope.recipient();
        dispatch(domainClassifier.of(to.domain()), to, envelope, excludedEndpoint);
    }

    private void dispatch(DomainKind kind, Jid to, Envelope envelope, @Nullable String excludedEndpoint) {
        if ((kind == DomainKind.COMPONENT || (kind == DomainKind.ACCOUNTS && to instanceof FullJid))
                && !requests.admits(envelope, kind == DomainKind.COMPONENT)) {
            bounces.bounce(envelope, StanzaBouncer.QUEUE_FULL);
            return;
        }
        switch (kind) {
            case ACCOUNTS -> accounts.route(to, envelope, excludedEndpoint);
            case COMPONENT -> {
                if (presenceTracker.components().admits(envelope)) {
                    components.route(to.domain(), envelope);
                } else {
                    bounces.bounce(envelope, PresenceTracker.TOO_MANY_SENDERS);
                }
            }
            case SERVICE -> {
                meters.count(RouteOutcome.SERVED);
                services.domains().handle(envelope.stanza(), to, envelope.source());
            }
            case ANOTHER_SERVER -> {
                StanzaError refusal =
                        dependencies.delivery().remoteDomains().send(envelope.stanza(), envelope.source(), envelope);
                if (refusal != null) {
                    bounces.bounce(envelope, refusal);
                }
            }
        }
    }

    /**
     * Returns whether a local session or component has received available presence from the address {@code from}.
     * {@code audience} is the key that identifies the receiving session or component. Used by tests and the console.
     */
    public boolean hasPresenceOf(String audience, Jid from) {
        return presenceTracker.hasPresenceOf(audience, from);
    }

    /** Performs the router's periodic work. Called about once a second. */
    public void tick() {
        presenceTracker.tick();
        broadcaster.tick();
        components.tick();
        traffic.tick();
        fence.tick();
        requests.tick();
    }

    /**
     * Unsubscribes from the session directory, and stops handling the undelivered frames that the node bus returns.
     * From then on, the bus keeps such frames until an XMPP server is started on this node again.
     */
    public void close() {
        bus.onReturned(null);
        subscription.close();
        broadcaster.close();
        components.close();
        fence.close();
        deletedAccounts.close();
        bufferSubscription.close();
        leaseSubscription.close();
        logDispatcher.close();
    }
}
