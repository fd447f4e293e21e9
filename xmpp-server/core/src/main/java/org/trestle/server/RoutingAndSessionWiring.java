package org.trestle.server;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.store.Store;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.component.LeaseMonitor;
import org.trestle.xmpp.component.SecretUse;
import org.trestle.xmpp.custody.Custody;
import org.trestle.xmpp.custody.WaitingStanzas;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.endpoint.FinalInputBarrier;
import org.trestle.xmpp.endpoint.PendingUnbinds;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.endpoint.SessionMeters;
import org.trestle.xmpp.endpoint.SessionReplicas;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.endpoint.admission.CommitAdmission;
import org.trestle.xmpp.endpoint.batch.CommitBatcher;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureDispatcher;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.GuestReadmitter;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.pool.CallPlacer;
import org.trestle.xmpp.pool.HomeAssigner;
import org.trestle.xmpp.pool.InstanceRequests;
import org.trestle.xmpp.pool.OutlierDetector;
import org.trestle.xmpp.pool.PoolAdmission;
import org.trestle.xmpp.pool.PoolMaintainer;
import org.trestle.xmpp.pool.PoolRouter;
import org.trestle.xmpp.replication.FailoverCoordinator;
import org.trestle.xmpp.replication.SessionReplicator;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.route.Router;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.session.SessionContext;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.session.binding.SessionBindingBackend;
import org.trestle.xmpp.sm.EndedSessionHandledCounts;
import org.trestle.xmpp.sm.ResumeHandler;
import org.trestle.xmpp.sm.StreamManagementFactory;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamError;

/**
 * Builds and owns the parts of the server above the stream layer. It can be built on any thread, and {@link #close} is
 * called once.
 */
final class RoutingAndSessionWiring {
    /** The interval of the periodic checks of endpoints. */
    static final Duration TICK = Duration.ofSeconds(1);

    /**
     * The dependencies of a server.
     *
     * @param domains the configured domains, in addition to those in the replicated state
     * @param services the external services (XEP-0215)
     * @param logins the listener for logins
     * @param features the features, in the order in which they are installed
     */
    record Dependencies(
            Cluster cluster,
            Store store,
            SaslMechanisms mechanisms,
            Accounts accounts,
            CallBridges callBridges,
            Supplier<? extends Collection<String>> domains,
            SessionLimits limits,
            FeatureContext.Product product,
            Timers timers,
            MeterRegistry registry,
            ExtDiscoServiceProvider services,
            LoginListener logins,
            List<Feature> features) {}

    private final Timers timers;
    private final Cluster cluster;
    private final ClusterSessionDirectory directory;
    private final LocalDomains domains;
    private final Endpoints endpoints = new Endpoints(this::onEndpointRemoved);
    private final PendingUnbinds unbinds;
    private final FeatureDispatcher features;
    private final ExpiredGuestAccountCleaner guests;
    private final GuestSessionCounter guestSessions;
    private final SessionMemoryBudgets memory;
    private final Router router;
    private final BridgeHandover handover;
    private final Pools pools;
    private final CallPlacer placer;
    private final HomeAssigner homes;
    private final OutlierDetector outliers;
    private final PoolMaintainer poolMaintainer;
    private final PoolAdmission poolAdmission;
    private final EndpointContext context;
    private final SessionReplicator replicator;
    private final FailoverCoordinator failover;
    private final SessionBindingBackend clientHost;
    private final Sessions sessions;
    private final ComponentNames names;
    private final Components components;
    private final ConnectorSessions connectors;
    private final List<ListenerRegistration> connectorEvents;
    private final LeaseMonitor leaseMonitor;
    private final BacklogMonitor backlogs;
    private final StreamDrainer drainer;
    private final ComponentIqRequester requests;
    private final Supplier<List<String>> connected;
    private final ListenerRegistration serving;
    private final DeferredReplicas replicas = new DeferredReplicas();
    private volatile FederationGateway federation = FederationGateway.NONE;
    private volatile boolean open = true;
    private volatile Timers.@Nullable Timer tickTimer;

    /** @param loops chooses the event loop of a session that this node adopts without a client connection */
    RoutingAndSessionWiring(Dependencies dependencies, Supplier<? extends EventExecutor> loops) {
        cluster = dependencies.cluster();
        timers = dependencies.timers();
        directory = cluster.directory();
        domains = new LocalDomains(cluster.tables(), dependencies.domains());
        guests = new ExpiredGuestAccountCleaner(cluster, timers, dependencies.registry());
        guestSessions = new GuestSessionCounter(cluster, dependencies.accounts());
        unbinds = new PendingUnbinds(cluster::serving);
        names = new ComponentNames(dependencies.callBridges(), domains);
        connected = () -> names.connected(cluster.directory());
        RouteHooks hooks = new RouteHooks();
        LogDeliveryQueue fromLog = new LogDeliveryQueue(timers);
        ConnectorLeases leases = new ConnectorLeases(cluster, timers);
        connectors =
                new ConnectorSessions(directory, leases, endpoints, stanza -> hooks.applyFilters(stanza, null) == null);
        connectorEvents = List.of(
                directory.listen(connectors), leases.onEnded((address, session) -> connectors.onLeaseEnded(session)));
        leaseMonitor = new LeaseMonitor(cluster, leases, endpoints, timers);
        DeliveryServices delivery = new DeliveryServices(
                new CommitBatcher(timers, cluster.tables()::batch),
                fromLog,
                replicas,
                connectors,
                leases,
                () -> federation);
        FeatureServices services = new FeatureServices(
                cluster,
                dependencies.store(),
                dependencies.accounts(),
                dependencies.callBridges(),
                domains,
                endpoints,
                delivery,
                dependencies.limits(),
                dependencies.services(),
                timers,
                dependencies.registry());

        features = new FeatureDispatcher(
                dependencies.features(), services, hooks, new DeferredRouter(), connected, dependencies.product());
        JidPriorityClassifier priorities = new JidPriorityClassifier(
                dependencies.accounts(),
                domains,
                names::isComponent,
                names::isGateway,
                features::isInfrastructure,
                features::groupOfGuest);
        memory = new SessionMemoryBudgets(dependencies.limits(), endpoints, priorities, dependencies.registry());
        pools = new Pools(cluster, leases, names::isPool, timers);
        handover = new BridgeHandover(pools, endpoints, names::hasHandover, timers, dependencies.registry());
        placer = new CallPlacer(pools, dependencies.registry());
        homes = new HomeAssigner(pools, placer, handover, priorities);
        outliers = new OutlierDetector(pools, handover, priorities, dependencies.registry());
        PoolRouter poolRouter = new PoolRouter(pools, homes, outliers, handover, endpoints);
        features.iqResponses(
                GuestReadmitter.ID_PREFIX,
                AccessRule.COMPONENTS.costing(RequestCost.REPLICATED_WRITE),
                handover.guests()::onResponse);
        WaitingStanzas waiting = new WaitingStanzas(timers);
        router = new Router(
                new RouterDependencies(
                        cluster,
                        domains,
                        endpoints,
                        delivery,
                        handover,
                        poolRouter,
                        names::gracePeriod,
                        dependencies.limits(),
                        priorities,
                        memory,
                        waiting,
                        timers,
                        dependencies.registry()),
                names::isComponent,
                features,
                features.rules(),
                hooks);
        replicator = new SessionReplicator(
                cluster,
                endpoints,
                delivery.fromLog(),
                router.failover(),
                timers,
                dependencies.limits().management(),
                memory,
                priorities,
                frames -> new Custody(
                        cluster, timers, waiting, router.failover(), frames, memory.replicas(), priorities));
        replicas.store = replicator.replicas();

        router.receiveFrames(replicator::receive);
        requests = new ComponentIqRequester(router, domains, timers);
        features.iqResponses(
                ComponentIqRequester.PREFIX, AccessRule.REGISTERED.costing(RequestCost.MEMORY), requests::onResponse);
        InstanceRequests instanceRequests = new InstanceRequests(pools, endpoints, requests::sendDirectly);
        poolAdmission = new PoolAdmission(pools, placer, homes, outliers, instanceRequests);
        poolMaintainer =
                new PoolMaintainer(pools, placer, homes, outliers, handover, instanceRequests, dependencies.registry());
        context = new EndpointContext(
                cluster::self,
                router,
                fromLog,
                dependencies.limits(),
                timers,
                new SessionMeters(dependencies.registry()),
                endpoints.tap(),
                dependencies.logins(),
                replicator,
                priorities,
                memory,
                new CommitAdmission(timers::nanos, dependencies.registry()));
        EndedSessionHandledCounts history =
                new EndedSessionHandledCounts(dependencies.limits().management().remembered());
        StreamManagementFactory streamManagers = new StreamManagementFactory(
                context,
                router.failover(),
                history,
                directory::appliedIndex,
                features::needsShortResumption,
                features.wakeup(),
                replicator::newWriter);
        SessionContext sessionContext = new SessionContext(
                context,
                router.failover(),
                router.broadcasts(),
                features.rules(),
                handover.joins(),
                features::nonza,
                features.requestCosts(),
                streamManagers::create);
        sessions =
                new Sessions(cluster, endpoints, domains, unbinds, sessionContext, features, dependencies.registry());
        failover = new FailoverCoordinator(cluster, sessions, endpoints, replicator, () -> fencedError(cluster));
        FinalInputBarrier finalInput = new FinalInputBarrier(cluster, endpoints, timers);
        clientHost = new SessionBindingBackend(
                cluster,
                sessions,
                endpoints,
                dependencies.mechanisms(),
                domains,
                features,
                leases,
                finalInput,
                new ResumeHandler(cluster, sessions, endpoints, leases, history, failover.remoteResumption()),
                dependencies.registry());
        components = new Components(
                cluster,
                names,
                endpoints,
                unbinds,
                context,
                router.componentDelivery(),
                connectors,
                pools,
                poolRouter,
                finalInput,
                features.privileges()::connected);
        BridgeMeasurement.RPC.serve(
                cluster.rpc(),
                new BridgeMeasurementHandler(
                                directory,
                                endpoints,
                                router.componentDelivery(),
                                requests,
                                components::lastDisconnect,
                                timers)::answer);
        ConnectorNote.RPC.serve(
                cluster.rpc(),
                request -> CompletableFuture.completedFuture(components.notes().all()));
        SecretUse.RPC.serve(cluster.rpc(), components.secretUses()::answer);
        TrafficSummary.RPC.serve(cluster.rpc(), router.componentDelivery().traffic()::answer);
        backlogs = new BacklogMonitor(timers.nanos());
        RecipientBacklog.RPC.serve(cluster.rpc(), backlogs::answer);
        drainer = new StreamDrainer(
                cluster,
                timers,
                endpoints,
                sessions,
                components,
                failover.newTransfer(loops),
                replicator,
                this::mayReturn);
        domains.onRemoved(sessions.enforcer()::onDomainRemoved);
        domains.onChanged(components::endMoved);
        serving = cluster.onServing(this::onServingChanged);
        tick();
    }

    private void onEndpointRemoved(Endpoint endpoint) {
        router.onEndpointRemoved(endpoint);
    }

    /** Gives the features access to the replicas, whose store is created after they have begun to follow the log. */
    private static final class DeferredReplicas implements SessionReplicas {
        private volatile @Nullable SessionReplicas store;

        @Override
        public boolean hasReplica(String session) {
            SessionReplicas known = store;
            return known != null && known.hasReplica(session);
        }

        @Override
        public boolean awaitsSnapshotAfterMove(String session) {
            SessionReplicas known = store;
            return known != null && known.awaitsSnapshotAfterMove(session);
        }

        @Override
        public boolean collectsMessages(String session) {
            SessionReplicas known = store;
            return known != null && known.collectsMessages(session);
        }

        @Override
        public void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy) {
            SessionReplicas known = store;
            if (known != null) {
                known.appendFromLog(session, stanza, logIndex, indexInEntry, copy);
            }
        }
    }

    /** Gives the features access to the router, which is created after they are installed. */
    private final class DeferredRouter implements StanzaRouter {
        @Override
        public void route(Stanza stanza, @Nullable StanzaSource source) {
            router.route(stanza, source);
        }

        @Override
        public void routeReceived(Stanza stanza, Endpoint sender) {
            router.routeReceived(stanza, sender);
        }

        @Override
        public @Nullable CompletionStage<Optional<StanzaError>> prepareRequest(Iq request, Jid sender) {
            return router.prepareRequest(request, sender);
        }

        @Override
        public @Nullable StanzaError routeOnBehalfOf(Jid originator, Stanza stanza, @Nullable StanzaSource source) {
            return router.routeOnBehalfOf(originator, stanza, source);
        }

        @Override
        public void refuse(Stanza stanza, StanzaError error, String sequenceId, int sequenceNumber) {
            router.refuse(stanza, error, sequenceId, sequenceNumber);
        }

        @Override
        public void routeRefusal(Stanza error, String sequenceId, int sequenceNumber) {
            router.routeRefusal(error, sequenceId, sequenceNumber);
        }

        @Override
        public boolean routeWhenServing(Message message, StanzaOrigin origin) {
            return router.routeWhenServing(message, origin);
        }

        @Override
        public void repeatPresenceTo(String remoteDomain) {
            router.repeatPresenceTo(remoteDomain);
        }

        @Override
        public boolean isServiceDomain(String domain) {
            return router.isServiceDomain(domain);
        }

        @Override
        public DeliveryPaths paths() {
            return router.paths();
        }
    }

    /** Returns the stream error for connections that end because the node has stopped serving. */
    static StreamError fencedError(Cluster cluster) {
        String cause = "this node has lost quorum";
        if (cluster.isWithdrawn()) {
            ClusterStatus status = cluster.status();
            cause = status.diskStalled()
                    ? "the disk of this node has stalled"
                    : status.hasStuckThread()
                            ? "a thread of this node is stuck"
                            : "this node cannot reach all other nodes";
        }
        return StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, cause + "; connect to another node");
    }

    private void onServingChanged(boolean now) {
        if (!now) {
            components.endAll(fencedError(cluster));
        }
    }

    private void tick() {
        if (open) {
            endpoints.tick(timers::nanos, memory.isUnderPressure());
            memory.tick();
            context.commits().tick();
            unbinds.tick();
            router.tick();
            guests.tick();
            if (cluster.serving() && cluster.hasValidLease()) {
                connectors.tick();
                leaseMonitor.tick();
                handover.tick();
                poolMaintainer.tick();
            }
            backlogs.update(measureBacklogs(), timers.nanos());
            reportBridgeProblems(false);
            tickTimer = timers.after(TICK, this::tick);
        }
    }

    private void reportBridgeProblems(boolean isLast) {
        router.componentDelivery()
                .traffic()
                .reportProblems(isLast, context.logins().userEvents());
    }

    /** Without a quorum, the queues are not measured, and the recipients are not the reason why stanzas wait. */
    private List<RecipientBacklog> measureBacklogs() {
        List<RecipientBacklog> parts = new ArrayList<>();
        if (cluster.serving()) {
            endpoints.forEachBacklog(
                    (endpoint, backlog) -> parts.add(BacklogMonitor.of(endpoint, backlog, pools.leases())));
            router.componentDelivery().forEachBacklog((domain, backlog) -> {
                parts.add(RecipientBacklog.inQueue(RecipientBacklog.Kind.COMPONENT, domain, backlog));
                router.componentDelivery().traffic().of(domain).onBacklog(backlog);
            });
            federation
                    .backlogs()
                    .forEach((domain, backlog) ->
                            parts.add(RecipientBacklog.inQueue(RecipientBacklog.Kind.SERVER, domain, backlog)));
        }
        return parts;
    }

    BacklogMonitor backlogs() {
        return backlogs;
    }

    /**
     * Returns the parts of this server that federation uses. Federation is refused for the domains that are reserved
     * for Jitsi Meet's accounts.
     */
    FederationService.Host federationHost(MeterRegistry registry) {
        return new FederationService.Host(
                cluster,
                endpoints,
                context,
                router::isLocalDomain,
                domain -> domains.test(domain)
                        ? !features.isReserved(domain)
                        : router.isFederatedService(domain) || names.isFederated(domain),
                domains,
                drainer::isStaying,
                gateway -> federation = gateway,
                registry);
    }

    SessionBindingBackend clientHost() {
        return clientHost;
    }

    int replicaCount() {
        return replicator.replicaCount();
    }

    Sessions sessions() {
        return sessions;
    }

    GuestSessionCounter guestSessions() {
        return guestSessions;
    }

    Components components() {
        return components;
    }

    SessionMemoryBudgets memory() {
        return memory;
    }

    Router router() {
        return router;
    }

    FeatureDispatcher features() {
        return features;
    }

    ComponentIqRequester requests() {
        return requests;
    }

    /** Sends the server's request to a call bridge. In a pool, the instance that has the named call gets it. */
    CompletionStage<Iq> ask(DomainJid bridge, Element content) {
        long startNanos = timers.nanos();
        CompletionStage<Iq> answer = pools.isPool(bridge.domain()) && PoolAdmission.isAdmission(content)
                ? poolAdmission.ask(bridge.domain(), content)
                : requests.ask(bridge, content);
        return answer.whenComplete((iq, failure) -> {
            ComponentTraffic traffic = router.componentDelivery().traffic().of(bridge.domain());
            if (failure == null) {
                traffic.onAnswered(timers.nanos() - startNanos);
            } else if (FailureCauses.cause(failure) instanceof TimeoutException) {
                traffic.onUnanswered();
            }
        });
    }

    /** Returns whether a call bridge that has no connection may still continue its calls. */
    boolean mayReturn(String domain) {
        return router.componentDelivery().mayReconnect(domain) || handover.isHandingOver(domain);
    }

    /** Returns the components whose active connection is on this node. */
    List<DomainJid> activeLocalCallBridges() {
        return connected.get().stream()
                .filter(names::isCallBridge)
                .filter(domain -> {
                    ComponentConnectionEntry active = directory.active(domain);
                    return active != null && active.node().equals(cluster.self());
                })
                .map(DomainJid::of)
                .toList();
    }

    /** Returns the sessions and component connections of this node that the cluster's directory lists. */
    Stream<ConnectedPeerInfo> online() {
        return endpoints.all().stream()
                .filter(endpoint -> ConnectedPeerInfo.isInDirectory(endpoint, directory))
                .map(endpoint -> ConnectedPeerInfo.of(endpoint, directory, pools, backlogs));
    }

    StreamDrainer drainer() {
        return drainer;
    }

    DrainProgress remaining() {
        return drainer.remaining();
    }

    /**
     * Ends all streams and accepts no new ones.
     *
     * @param nodeStopping whether the node is stopping; resumable sessions then lose only their connections and continue on
     *     another node
     */
    void close(String text, boolean nodeStopping) {
        open = false;
        drainer.close();
        context.commits().close();
        Timers.Timer timer = tickTimer;
        if (timer != null) {
            timer.cancel();
        }
        backlogs.update(List.of(), timers.nanos());
        serving.close();
        failover.stopAcceptingSessions();
        sessions.close();
        components.close();
        connectorEvents.forEach(ListenerRegistration::close);
        leaseMonitor.close();
        poolMaintainer.close();
        StreamError error = StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, text);
        if (nodeStopping) {
            sessions.disconnectAll(error);
        } else {
            sessions.endAll(error);
        }
        components.endAll(error);
        domains.close();
    }

    /** Completes when the pending removals of directory entries have succeeded or failed. */
    CompletionStage<Void> settled() {
        return unbinds.settled();
    }

    /** Stops listening to the cluster. Called after all streams have closed. */
    void closeRouter(boolean nodeStopping) {
        reportBridgeProblems(true);
        router.close(); // Close the router first: it uses the features when it reroutes returned stanzas.
        if (!nodeStopping) {
            // Stop replication only if the node keeps running. A stopping node must go on replicating, because stanzas
            // can still arrive for its sessions.
            failover.close();
        }
        handover.close();
        placer.close();
        homes.close();
        outliers.close();
        features.close(nodeStopping);
        guests.close();
        guestSessions.close();
    }
}
