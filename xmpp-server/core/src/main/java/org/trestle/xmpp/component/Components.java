package org.trestle.xmpp.component;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.HandshakeResult;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.callbridge.SecretRevocation;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.FinalInputBarrier;
import org.trestle.xmpp.endpoint.PendingUnbinds;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolRouter;
import org.trestle.xmpp.route.component.ComponentDelivery;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamRedirector;
import org.trestle.xmpp.stream.UserEventListener;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;
import org.trestle.xmpp.stream.component.ComponentStreamBackend;
import org.trestle.xmpp.stream.component.ConnectorHandshake;

/**
 * Authenticates and registers the component connections of this node. A component connects at one of its
 * {@linkplain ComponentNames addresses} with its own secret. Each of its connections, on any node, has a directory entry, and
 * the newest one is active. Of the instances behind connectors, only the holder of the lease has connections. In a pool,
 * each instance has a lease and an active connection of its own.
 */
public final class Components implements ComponentStreamBackend, AutoCloseable {
    /** The maximum number of connections of one component in the whole cluster. */
    public static final int MAX_CONNECTIONS = 32;

    /** A connector has two connections, and more while it changes its nodes. */
    private static final int MAX_POOL_CONNECTIONS = 4 * Pools.MAX_INSTANCES;

    static final StreamError LEASE_ENDED =
            StreamError.of(StreamError.Condition.CONFLICT, ConnectorProtocol.LEASE_ENDED);

    private static final StreamError NO_ANSWER =
            StreamError.of(StreamError.Condition.INTERNAL_SERVER_ERROR, "the cluster did not answer; try again");
    /** After any other refusal, the next attempt or another node can succeed without an operator. */
    private static final Set<StreamError.Condition> LASTING_REFUSALS =
            Set.of(StreamError.Condition.POLICY_VIOLATION, StreamError.Condition.RESOURCE_CONSTRAINT);

    /**
     * The delay between removing a connection from the session directory and closing it. It lets stanzas arrive that
     * nodes routed to the connection before they saw the removal, and lets the component answer them. Libraries discard their unsent
     * output when they read the end of the stream.
     */
    private static final Duration IN_FLIGHT_TIME = Duration.ofMillis(100);

    /** A component has answered its last stanzas after this time. If it then sends nothing for as long again, it is quiet. */
    private static final Duration QUIET_TIME = Duration.ofMillis(300);

    private static final Logger LOG = LoggerFactory.getLogger(Components.class);

    private final Cluster cluster;
    private final ComponentNames names;
    private final Endpoints endpoints;
    private final PendingUnbinds unbinds;
    private final EndpointContext context;
    private final ComponentDelivery delivery;
    private final ConnectorSessions connectors;
    private final ConnectorLeases leases;
    private final Pools pools;
    private final PoolRouter poolRouter;
    private final MissedStanzaCheck missedStanzas;
    private final FinalInputBarrier finalInput;
    private final ConnectorNoteStore notes;
    private final SecretUseTracker secretUses;
    private final VanishedConnectorHandler vanishedConnectors;
    private final Consumer<Endpoint> onConnected;
    private final ListenerRegistration directorySubscription;
    private final ListenerRegistration revocationSubscription;
    private final ListenerRegistration additionSubscription;
    private final SecureRandom random = new SecureRandom();
    private final AtomicInteger count = new AtomicInteger();
    private final Map<String, Disconnect> lastDisconnects = new ConcurrentHashMap<>();
    private volatile boolean open = true;
    private volatile boolean isLeaving;

    public Components(
            Cluster cluster,
            ComponentNames names,
            Endpoints endpoints,
            PendingUnbinds unbinds,
            EndpointContext context,
            ComponentDelivery delivery,
            ConnectorSessions connectors,
            Pools pools,
            PoolRouter poolRouter,
            FinalInputBarrier finalInput,
            Consumer<Endpoint> onConnected) {
        this.connectors = connectors;
        this.leases = pools.leases();
        this.pools = pools;
        this.poolRouter = poolRouter;
        this.finalInput = finalInput;
        this.notes = new ConnectorNoteStore(context.timers());
        this.secretUses = new SecretUseTracker(endpoints, context.timers());
        this.vanishedConnectors = new VanishedConnectorHandler(cluster, leases, context, () -> open);
        this.missedStanzas = new MissedStanzaCheck(cluster, connectors, context.timers());
        this.onConnected = onConnected;
        this.cluster = cluster;
        this.names = names;
        this.endpoints = endpoints;
        this.unbinds = unbinds;
        this.context = context;
        this.delivery = delivery;
        this.directorySubscription = cluster.directory().listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
                onDetached(attachment, cause);
            }
        });
        this.revocationSubscription = names.callBridges().onRevoked(this::revoked);
        this.additionSubscription = names.callBridges().onAdded(this::endMoved);
    }

    ComponentDelivery delivery() {
        return delivery;
    }

    public ConnectorNoteStore notes() {
        return notes;
    }

    public SecretUseTracker secretUses() {
        return secretUses;
    }

    VanishedConnectorHandler vanishedConnectors() {
        return vanishedConnectors;
    }

    PoolRouter poolRouter() {
        return poolRouter;
    }

    EndpointContext context() {
        return context;
    }

    /** Returns the number of component connections on this node. */
    public int size() {
        return count.get();
    }

    @Override
    public boolean accepting() {
        return open && cluster.serving();
    }

    @Override
    public LoginListener logins() {
        return context.logins().ofComponents();
    }

    @Override
    public String domainOf(String requested) {
        return names.complete(requested);
    }

    @Override
    public CompletionStage<ComponentHandshakeResult> handshake(
            XmppStream stream, String domain, String streamId, String digest, @Nullable ConnectorHandshake connector) {
        if (!accepting()) {
            return refused(StreamError.Condition.SYSTEM_SHUTDOWN, "this node has no cluster; connect to another node");
        }
        String name = names.name(domain);
        String problem = names.addressProblem(domain);
        if (name == null || problem != null) {
            noteUnauthenticated(stream, domain, String.valueOf(problem));
            reportRefusal(stream, domain, "unknown-domain", String.valueOf(problem));
            return refused(StreamError.Condition.HOST_UNKNOWN, "a call bridge connects as name.domain");
        }
        HandshakeResult authentication = names.callBridges().check(name, streamId, digest);
        if (!(authentication instanceof HandshakeResult.Accepted proved)) {
            MemberView members = cluster.members();
            String explanation = authentication.description();
            noteUnauthenticated(stream, domain, explanation);
            reportRefusal(
                    stream,
                    domain,
                    authentication.label(),
                    explanation + (explanation.endsWith(".") ? "" : ".") + " Nodes agree: " + members.votersUp() + "/"
                            + members.voters() + ".");
            return refused(StreamError.Condition.NOT_AUTHORIZED, null);
        }
        if (connector != null && connector.isContested()) {
            notes.add(
                    ConnectorNote.Kind.CONTESTED,
                    stream,
                    domain,
                    "several programs with this name keep replacing each other at this connector");
        }
        secretUses.onSeen(name, proved.secret(), stream);
        return admitAuthenticated(stream, name, domain, connector).thenApply(verdict -> {
            if (verdict instanceof ComponentHandshakeResult.Accepted accepted
                    && accepted.listener() instanceof ComponentConnection connection) {
                connection.authenticatedWith(proved.secret());
            }
            // A revocation does not find a connection that still waits for the other nodes.
            if (verdict instanceof ComponentHandshakeResult.Accepted accepted
                    && !(names.callBridges().check(name, streamId, digest) instanceof HandshakeResult.Accepted)) {
                accepted.listener().closed();
                return new ComponentHandshakeResult.Refused(StreamError.of(StreamError.Condition.NOT_AUTHORIZED));
            }
            if (verdict instanceof ComponentHandshakeResult.Refused refused
                    && LASTING_REFUSALS.contains(refused.error().condition())) {
                notes.add(
                        ConnectorNote.Kind.REFUSED,
                        stream,
                        domain,
                        String.valueOf(refused.error().text()));
            }
            return verdict;
        });
    }

    /** Other peers without a secret appear only among the refused logins. */
    private void noteUnauthenticated(XmppStream stream, String domain, String reason) {
        if (stream.isFromConnector()) {
            notes.add(ConnectorNote.Kind.UNAUTHENTICATED, stream, domain, reason);
        }
    }

    private CompletionStage<ComponentHandshakeResult> admitAuthenticated(
            XmppStream stream, String name, String domain, @Nullable ConnectorHandshake connector) {
        if (stream.isFromConnector() && (connector == null || stream.leaseRequest() == null)) {
            reportRefusal(stream, domain, "needs-connector", ConnectorProtocol.TOO_OLD);
            return refused(StreamError.Condition.POLICY_VIOLATION, ConnectorProtocol.TOO_OLD);
        }
        if (isLeaving && isConnectedElsewhere(domain)) {
            // The port is open only for the components that reach no other node.
            return refused(StreamError.Condition.SYSTEM_SHUTDOWN, "this node is being drained; use another node");
        }
        if (pools.isPool(domain) && !stream.isFromConnector()) {
            String reason = domain + " is a pool, so each instance must connect through a connector;"
                    + " run \"trestle connector init\", or turn the pool off";
            reportRefusal(stream, domain, "needs-connector", reason);
            return refused(StreamError.Condition.POLICY_VIOLATION, reason);
        }
        int maxConnections = pools.isPool(domain) ? MAX_POOL_CONNECTIONS : MAX_CONNECTIONS;
        if (cluster.directory().attachments(domain).size() >= maxConnections) {
            String full = domain + " has " + maxConnections + " connections, no more are allowed";
            reportRefusal(stream, domain, "too-many-connections", full);
            return refused(StreamError.Condition.RESOURCE_CONSTRAINT, full);
        }
        return admit(stream, name, domain, connector);
    }

    private CompletionStage<ComponentHandshakeResult> admit(
            XmppStream stream, String name, String domain, @Nullable ConnectorHandshake connector) {
        String id = newConnectionId(stream, connector);
        if (connector == null) {
            return attachPlain(stream, id, name, domain);
        }
        LeaseRequest request = stream.leaseRequest();
        String session = ConnectorSessions.sessionOf(domain, id);
        if (request == null) {
            // The packaged bridge uses acknowledgements without a lease.
            return attachConnector(stream, id, name, domain, connector, false);
        }
        ConnectorLeases.Claim claim =
                new ConnectorLeases.Claim(leaseAddressOf(domain, session, request), session, request, stream.peer());
        if (exceedsPool(claim.address())) {
            String full = domain + " has " + Pools.MAX_INSTANCES
                    + " instances, or too many have just come and gone; stop one, or try again in a minute";
            reportRefusal(stream, domain, "too-many-connections", full);
            return refused(StreamError.Condition.RESOURCE_CONSTRAINT, full);
        }
        return claim(claim)
                .thenComposeAsync(
                        verdict -> switch (verdict) {
                            case GRANTED -> attachConnector(stream, id, name, domain, connector, true);
                            case STANDBY ->
                                CompletableFuture.completedFuture(
                                        new ComponentHandshakeResult.Standby(leases.answerTo(claim)));
                            case ENDED ->
                                CompletableFuture.completedFuture(new ComponentHandshakeResult.Refused(
                                        isOutdated(claim) ? NO_ANSWER : LEASE_ENDED));
                            case TOO_MANY_STANDBYS ->
                                refused(
                                        StreamError.Condition.RESOURCE_CONSTRAINT,
                                        domain + " has too many standby instances; stop some of them");
                        },
                        stream.loop());
    }

    /**
     * Keeps the input of a plain component behind the last stanzas of its earlier connections. These are found before the
     * connection exists, so that two connections never wait for each other.
     */
    private CompletionStage<ComponentHandshakeResult> attachPlain(
            XmppStream stream, String id, String name, String domain) {
        return finalInput
                .predecessorsOf(domain)
                .thenComposeAsync(
                        predecessors -> {
                            CompletionStage<ComponentHandshakeResult> result =
                                    attach(stream, id, name, domain, null, false);
                            Endpoint connection = endpoints.get(id);
                            if (connection != null && !predecessors.isEmpty()) {
                                connection.pauseReadingUntil(
                                        finalInput.awaitEnd(predecessors, () -> !connection.isClosed()));
                            }
                            return result;
                        },
                        stream.loop());
    }

    /** Returns the lease that a session holds, or else the one that its bridge's setting gives it. */
    private String leaseAddressOf(String domain, String session, LeaseRequest request) {
        String inPool = LeaseAddress.inPool(domain, request.instance());
        boolean isInPool = leases.of(inPool).isHeldBy(session)
                || (pools.isPool(domain) && !leases.of(domain).isHeldBy(session));
        return isInPool ? inPool : domain;
    }

    /** Returns whether the bridge has become a pool since the claim was made, or has ceased to be one. */
    private boolean isOutdated(ConnectorLeases.Claim claim) {
        return !claim.address()
                .equals(leaseAddressOf(LeaseAddress.jidOf(claim.address()), claim.session(), claim.request()));
    }

    private boolean exceedsPool(String address) {
        Map<String, Lease> pool = leases.poolOf(LeaseAddress.jidOf(address));
        return LeaseAddress.isInPool(address)
                && !leases.of(address).isInUse()
                && (pool.values().stream().filter(Lease::isInUse).count() >= Pools.MAX_INSTANCES
                        || (pool.size() >= Pools.MAX_LEASES && !pool.containsKey(address)));
    }

    private CompletionStage<ConnectorLeases.Verdict> claim(ConnectorLeases.Claim claim) {
        String address = claim.address();
        String domain = LeaseAddress.jidOf(address);
        Predicate<String> isRival = LeaseAddress.isInPool(address)
                ? session -> leases.of(address).wasHeldBy(session)
                : session -> !session.equals(claim.session());
        BooleanSupplier isOccupied = () -> isOutdated(claim)
                || cluster.directory().attachments(domain).stream()
                        .anyMatch(each -> ConnectorSessions.isConnector(each)
                                && isRival.test(ConnectorSessions.sessionOf(domain, each.connection())));
        return leases.claim(claim, isOccupied);
    }

    private CompletionStage<ComponentHandshakeResult> attachConnector(
            XmppStream stream, String id, String name, String domain, ConnectorHandshake connector, boolean hasLease) {
        return missedStanzas
                .lacksStanzas(ConnectorSessions.sessionOf(domain, id), connector.position())
                .thenComposeAsync(
                        lacks -> lacks
                                ? refused(
                                        StreamError.Condition.RESET,
                                        "this node lacks room stanzas that the component has missed; connect to another node")
                                : attach(stream, id, name, domain, connector, hasLease),
                        stream.loop());
    }

    private void reportRefusal(XmppStream stream, String domain, String cause, String explanation) {
        logins().refused(stream.peer(), domain, cause, explanation);
    }

    private static CompletionStage<ComponentHandshakeResult> refused(
            StreamError.Condition condition, @Nullable String text) {
        return CompletableFuture.completedFuture(
                new ComponentHandshakeResult.Refused(new StreamError(condition, text, null)));
    }

    private String newConnectionId(XmppStream stream, @Nullable ConnectorHandshake connector) {
        byte[] bytes = new byte[8];
        random.nextBytes(bytes);
        String link = connector != null ? connector.link() : "";
        return cluster.self() + "." + HexFormat.of().formatHex(bytes)
                + (stream.isFromConnector() ? ConnectorSessions.connectionIdSuffix(link) : "");
    }

    private CompletionStage<ComponentHandshakeResult> attach(
            XmppStream stream,
            String id,
            String name,
            String domain,
            @Nullable ConnectorHandshake connector,
            boolean hasLease) {
        DomainJid server = DomainJid.of(names.domains().serverOf(domain));
        ComponentConnection connection =
                new ComponentConnection(id, name, DomainJid.of(domain), server, stream, connector, this);
        endpoints.add(connection);
        count.incrementAndGet();
        CompletableFuture<ComponentHandshakeResult> result = new CompletableFuture<>();
        cluster.directory()
                .attach(domain, id)
                .whenComplete((attached, failed) ->
                        connection.onLoop(() -> result.complete(attached(connection, failed == null, hasLease))));
        return result;
    }

    private ComponentHandshakeResult attached(ComponentConnection connection, boolean done, boolean hasLease) {
        // The lease may have changed before the connection was in the directory, where fencing would have found it.
        String domain = connection.address().domain();
        boolean isFenced = hasLease && !pools.isLeased(domain, connection.sessionId());
        if (done && !isFenced && !connection.isClosed()) {
            LOG.info(
                    "component={} peer={} connected",
                    connection.address(),
                    connection.stream().peer());
            logEvent(connection, "connected");
            if (!hasLease) {
                notes.onConnectedWithoutLease(connection);
            }
            onConnected.accept(connection);
            long index = cluster.directory().attachments(domain).stream()
                    .filter(each -> each.connection().equals(connection.id()))
                    .mapToLong(ComponentConnectionEntry::index)
                    .findFirst()
                    .orElse(0);
            return connection.accepted(
                    cluster.self(), index, hasLease, pools.isPool(domain) ? pools.pingHabit(domain) : null);
        }
        connection.closed();
        detach(connection);
        return new ComponentHandshakeResult.Refused(isFenced ? LEASE_ENDED : NO_ANSWER);
    }

    /** Unregisters a closed connection. Called once per connection, on its event loop. */
    void removeClosed(ComponentConnection connection) {
        if (connection.stream().endedByPeer()) {
            connectors.endedByPeer(connection);
        }
        if (connection.releasesLease()) {
            release(connection.address().domain(), connection.sessionId());
        }
        Secret secret = connection.secret();
        ComponentSecrets valid = names.callBridges().secretsOf(connection.name());
        if (secret != null && valid != null && valid.valid().contains(secret)) {
            secretUses.onSeen(connection.name(), secret, connection.stream());
        }
        endpoints.remove(connection);
        notes.onClosed(connection);
        count.decrementAndGet();
        // An endpoint closes before its stream does, so the cause may not be known yet.
        connection.runLater(() -> recordDisconnect(connection));
        detach(connection);
    }

    private void release(String domain, String session) {
        leases.release(Objects.requireNonNullElse(leases.addressInPool(domain, session), domain), session);
    }

    private void recordDisconnect(ComponentConnection connection) {
        Disconnect disconnect = new Disconnect(context.timers().now(), connection.endCause());
        LOG.info(
                "component={} peer={} disconnected: {}",
                connection.address(),
                connection.stream().peer(),
                disconnect.cause());
        logEvent(connection, "disconnected: " + disconnect.cause());
        lastDisconnects.put(connection.address().domain(), disconnect);
        lastDisconnects.keySet().removeIf(domain -> !names.isComponent(domain));
    }

    private void logEvent(ComponentConnection connection, String event) {
        context.logins()
                .userEvents()
                .record(
                        connection.address(),
                        false,
                        UserEventListener.Kind.CONNECTION,
                        () -> "the peer at " + connection.stream().peer().getHostString() + " " + event);
    }

    /** Returns why the last connection of a component to this node has ended, or null if none has. */
    public @Nullable Disconnect lastDisconnect(String domain) {
        return lastDisconnects.get(domain);
    }

    private void detach(ComponentConnection connection) {
        String domain = connection.address().domain();
        ClusterSessionDirectory directory = cluster.directory();
        boolean isExpectedBack = connection.isExpectedBack();
        unbinds.unbind(
                connection.id(),
                () -> (isExpectedBack
                                ? directory.interrupt(domain, connection.id())
                                : directory.detach(domain, connection.id()))
                        .thenCompose(done -> cluster.tables().awaitAppliedEverywhere())
                        .thenRun(connection::removedFromDirectory));
    }

    private void onDetached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        Endpoint endpoint = endpoints.get(attachment.connection());
        if (endpoint != null && cause == ClusterSessionDirectory.Cause.NODE_LOST) {
            endpoint.close(StreamError.of(
                    StreamError.Condition.SYSTEM_SHUTDOWN, "the cluster declared this node lost; connect again"));
        }
    }

    /** Closes the connections that have used a revoked secret, and ends their leases. */
    private void revoked(SecretRevocation revocation) {
        String name = revocation.name();
        boolean isComplete = revocation.remaining().isEmpty();
        secretUses.onRevoked(revocation);
        for (String domain : isComplete ? names.addresses(name) : List.<String>of()) {
            Stream.concat(Stream.of(leases.of(domain)), leases.poolOf(domain).values().stream())
                    .flatMap(lease -> Stream.ofNullable(lease.holder()))
                    .forEach(holder -> context.timers().after(Duration.ZERO, () -> release(domain, holder.session())));
        }
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection
                    && connection.name().equals(name)) {
                Secret secret = connection.secret();
                if (isComplete || (secret != null && !revocation.remaining().contains(secret))) {
                    closeRevoked(connection, !isComplete);
                }
            }
        }
    }

    /** A direct bridge cannot change its secret without ending its calls, unless the cluster ends its connection. */
    private void closeRevoked(ComponentConnection connection, boolean isPlanned) {
        LOG.info("component={} closed: its secret was changed or removed", connection.address());
        if (isPlanned && !connection.resendsUnacknowledged()) {
            String text = "the old secret of " + connection.name() + " was retired; connect again with the new one";
            interrupt(connection, () -> StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, text));
            return;
        }
        connection.close(StreamError.of(
                StreamError.Condition.NOT_AUTHORIZED,
                "the secret of " + connection.name() + " was changed or removed"));
        if (isPlanned) {
            context.timers()
                    .after(Duration.ZERO, () -> release(connection.address().domain(), connection.sessionId()));
        }
    }

    /** Ends the connections whose address has got another owner or server, or has lost them (RFC 6120 4.9.3.6). */
    public void endMoved() {
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection) {
                String domain = connection.address().domain();
                String server = connection.server().domain();
                if (!names.domains().test(server)) {
                    connection.close(StreamError.of(
                            StreamError.Condition.HOST_GONE, "the domain " + server + " is no longer served"));
                } else if (!connection.name().equals(names.name(domain))
                        || !server.equals(names.domains().serverOf(domain))) {
                    connection.close(StreamError.of(
                            StreamError.Condition.SYSTEM_SHUTDOWN,
                            "the owner or the server of " + domain + " has changed; connect again"));
                }
            }
        }
    }

    /** Records whether this node refuses components because it is draining or stopping. */
    public void setLeaving(boolean now) {
        isLeaving = now;
    }

    boolean isLeaving() {
        return isLeaving;
    }

    /**
     * Ends a connection without losing a stanza in either direction, and gives its component a grace period to connect again. The
     * connection first leaves the directory, so that no node routes to it. A repeated call has no effect. Thread-safe.
     */
    void interrupt(ComponentConnection connection, Supplier<StreamError> error) {
        interrupt(connection, error, false);
    }

    /**
     * @param mayReset whether a quiet connection is reset instead. Whack connects again at once after a reset, whereas it notices a stream
     *     error only when a later write fails.
     */
    void interrupt(ComponentConnection connection, Supplier<StreamError> error, boolean mayReset) {
        Runnable close = () -> connection.closeAfterRemoval(
                connection.resendsUnacknowledged() ? error.get() : forLibraries(error.get()));
        if (connection.markInterrupted()) {
            cluster.directory()
                    .interrupt(connection.address().domain(), connection.id())
                    .thenCompose(done -> cluster.tables().awaitAppliedEverywhere())
                    .whenComplete((done, failed) -> {
                        if (mayReset && failed == null) {
                            resetIfQuiet(connection, close);
                        } else {
                            context.timers().after(IN_FLIGHT_TIME, close);
                        }
                    });
        }
    }

    /** Babbler waits up to a minute after {@code system-shutdown}, and up to three more if that attempt fails. */
    private StreamError forLibraries(StreamError error) {
        return isLeaving && error.condition() == StreamError.Condition.SYSTEM_SHUTDOWN
                ? new StreamError(StreamError.Condition.CONNECTION_TIMEOUT, error.text(), null)
                : error;
    }

    private void resetIfQuiet(ComponentConnection connection, Runnable otherwise) {
        XmppStream stream = connection.stream();
        afterQuietTime(connection, () -> {
            long since = context.nanos();
            var _ = stream.receivedSinceLastCheck();
            afterQuietTime(connection, () -> {
                // The connection's own timer may have noticed the input first.
                boolean hasSent = stream.receivedSinceLastCheck() || connection.hasReceivedSince(since);
                if (hasSent || stream.inputState() != InputState.CURRENT || !stream.writable()) {
                    otherwise.run();
                } else {
                    stream.reset();
                }
            });
        });
    }

    private void afterQuietTime(ComponentConnection connection, Runnable task) {
        context.timers().after(QUIET_TIME, () -> connection.onLoop(task));
    }

    boolean isConnectedElsewhere(String domain) {
        return cluster.directory().attachments(domain).stream()
                .anyMatch(each -> !each.node().equals(cluster.self()));
    }

    /**
     * {@linkplain #interrupt Interrupts} the connections whose peers would not resend the stanzas in flight. Returns whether all of
     * them have closed. Thread-safe.
     */
    public boolean interruptPlain(StreamError error) {
        boolean haveClosed = true;
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection && !connection.resendsUnacknowledged()) {
                interrupt(connection, () -> error);
                haveClosed = false;
            }
        }
        return haveClosed;
    }

    /**
     * {@linkplain #interrupt Interrupts} the present connections as a drain does, although this node still accepts others.
     * Returns the number of those that have not closed yet. Thread-safe.
     */
    public IntSupplier redirectAll(StreamRedirector redirector) {
        List<String> redirected = new ArrayList<>();
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection) {
                redirected.add(connection.id());
                interrupt(connection, () -> redirector.next(connection.connectionPeer()));
            }
        }
        return () -> (int)
                redirected.stream().filter(id -> endpoints.get(id) != null).count();
    }

    /** Ends all connections at once, because this node no longer serves. Their components get a grace period. */
    public void endAll(StreamError error) {
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection) {
                connection.markInterrupted();
                connection.close(error);
            }
        }
    }

    @Override
    public void close() {
        open = false;
        directorySubscription.close();
        revocationSubscription.close();
        additionSubscription.close();
    }
}
