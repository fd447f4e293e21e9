package org.trestle.feature.federation;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.connect.EstablishedStream;
import org.trestle.feature.federation.connect.OutboundConnector;
import org.trestle.feature.federation.connect.S2sConnectionDependencies;
import org.trestle.feature.federation.link.OutboundLinks;
import org.trestle.feature.federation.link.StandbyNodeFrameSender;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.feature.federation.session.FederationMeters;
import org.trestle.feature.federation.session.InboundLimiter;
import org.trestle.feature.federation.session.ReplicatedHandledStanzaCounts;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.feature.federation.session.ServerSession;
import org.trestle.feature.federation.stream.DialbackKeys;
import org.trestle.feature.federation.stream.PeerCertificateVerifier;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.transport.ChannelEventLoopMover;

/** A node's server-to-server service. It opens no port and starts no thread while the mode is {@code off}. Thread-safe. */
public final class Federation implements FederationService, FederationAdminOperations {
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CLOSE_POLL_INTERVAL = Duration.ofMillis(20);
    private static final int MAX_QUEUED_VALIDATIONS = 256;
    private static final StreamError SHUTDOWN =
            StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, "this node is stopping; connect to another node");

    private final Host host;
    private final FederationStore store;
    private final S2sSessionDependencies services;
    private final OutboundLinks links;
    private final FederationPortListener port;
    private final ExecutorService worker =
            BoundedExecutors.create("trestle-federation-certificates", 1, MAX_QUEUED_VALIDATIONS);
    private final List<ListenerRegistration> subscriptions = new ArrayList<>();
    private final List<Meter> meters = new ArrayList<>();
    private volatile FederationPolicy policy;
    private volatile int streams;
    private boolean draining;
    private boolean closing;

    public Federation(Host host, FederationSettings settings, EventLoopGroup loops) {
        Cluster cluster = host.cluster();
        Timers timers = host.context().timers();
        EventLoop loop = loops.next();
        this.host = host;
        this.store = new FederationStore(cluster.tables());
        this.policy = store.read();
        StandbyNodeFrameSender standby = new StandbyNodeFrameSender(cluster.bus());
        this.services = new S2sSessionDependencies(
                new S2sConnectionDependencies(
                        loop,
                        () -> policy,
                        host.isLocalDomain(),
                        host.isFederated(),
                        settings.network(),
                        settings.tls(),
                        new PeerCertificateVerifier(() -> policy.authorities(), timers::now),
                        new DialbackKeys(new ClusterKey(cluster.tables(), new SecureRandom())),
                        settings.buffers(),
                        worker),
                host.context(),
                cluster::self,
                host.isAccountDomain(),
                new InboundLimiter(() -> policy, timers::nanos),
                new ReplicatedHandledStanzaCounts(cluster, loop, standby),
                new FederationMeters(host.registry()),
                new LinkedHashSet<>());
        this.links =
                new OutboundLinks(services, cluster, standby, settings.connector(), settings.random(), host.registry());
        this.port = new FederationPortListener(
                services, settings, links, loops, new BackgroundTaskHealth("federation-port", host.registry()));
    }

    /** Connects federation to the router and starts to follow the settings. */
    @Override
    public void start() {
        host.endpoints().addLoop(services.loop());
        host.connect().accept(links);
        services.counts().serve();
        meters.add(Gauge.builder("federation.streams", () -> streams).register(host.registry()));
        subscriptions.add(store.watch(this::reloadPolicy));
        reloadPolicy();
        links.start();
        subscriptions.add(host.cluster().onServing(serving -> services.execute(() -> servingChanged(serving))));
        services.after(TICK, this::tick);
    }

    private void reloadPolicy() {
        FederationPolicy before = policy;
        FederationPolicy now = store.read();
        policy = now;
        services.execute(() -> {
            links.policyChanged();
            for (ServerSession session : List.copyOf(services.sessions())) {
                if (!session.remoteDomains().stream().allMatch(now::allows)) {
                    session.close(StreamError.of(
                            StreamError.Condition.POLICY_VIOLATION,
                            "this server has stopped federating with your domain"));
                } else if (!now.authorities()
                                .entrySet()
                                .containsAll(before.authorities().entrySet())
                        || now.throughEdge() != before.throughEdge()
                        || session.remoteDomains().stream()
                                .anyMatch(domain -> hasOtherSettings(before.rule(domain), now.rule(domain)))) {
                    session.closeGracefully(
                            StreamError.of(StreamError.Condition.RESET, "the settings have changed; connect again"),
                            "the settings have changed");
                }
            }
            updatePort();
        });
    }

    private static boolean hasOtherSettings(DomainRule before, DomainRule now) {
        return before.verifyCertificate() != now.verifyCertificate()
                || before.bidirectional() != now.bidirectional()
                || !Objects.equals(before.route(), now.route());
    }

    private CompletionStage<Void> updatePort() {
        return port.accept(policy.isEnabled()
                && !closing
                && host.cluster().serving()
                && host.accepting().getAsBoolean());
    }

    private void servingChanged(boolean serving) {
        if (serving) {
            links.servingAgain();
        } else {
            List.copyOf(services.sessions()).forEach(session -> session.abort("this node has lost quorum"));
        }
        updatePort();
    }

    private void tick() {
        if (closing) {
            return;
        }
        services.after(TICK, this::tick);
        boolean wasDraining = draining;
        draining = !host.accepting().getAsBoolean();
        updatePort();
        links.tick(draining);
        if (draining && wasDraining) {
            closeInboundStreams();
        }
        long now = services.nanos();
        List.copyOf(services.sessions()).forEach(session -> session.tick(now));
        streams = services.sessions().size();
    }

    private void closeInboundStreams() {
        List.copyOf(services.sessions()).stream()
                .filter(session -> !session.stream().initiated() && session.isOpen())
                .forEach(session -> session.closeGracefully(SHUTDOWN, "this node is draining"));
    }

    /** Returns whether this node accepts connections from other servers. */
    public boolean isEnabled() {
        return policy.isEnabled();
    }

    /**
     * Takes over a server-to-server connection that arrived on another port of this node. Must be called on the
     * channel's event loop while reading is suspended.
     */
    public CompletionStage<Void> adopt(Channel channel, ConnectionPeer peer) {
        CompletionStage<Void> moved = services.loop().inEventLoop()
                ? CompletableFuture.completedFuture(null)
                : ChannelEventLoopMover.of(channel, services.loop());
        return moved.thenRun(() -> port.admit(channel, peer));
    }

    @Override
    public CompletionStage<FederationStatus> status() {
        return CompletableFuture.supplyAsync(this::updatePort, services.loop())
                .thenCompose(updated -> updated)
                .thenApplyAsync(
                        done -> new FederationStatus(
                                port.addresses(),
                                port.failure(),
                                links.status(),
                                services.sessions().stream()
                                        .map(FederationStatus.StreamStatus::of)
                                        .toList(),
                                port.refusals()),
                        services.loop());
    }

    @Override
    public CompletionStage<Optional<ConnectionStepResult>> probe(
            DomainPair pair, Consumer<ConnectionStepResult> steps) {
        CompletableFuture<Optional<ConnectionStepResult>> result = new CompletableFuture<>();
        services.execute(() -> OutboundConnector.connect(
                services.connections(),
                pair,
                new OutboundConnector.Listener() {
                    @Override
                    public void step(ConnectionStepResult step) {
                        steps.accept(step);
                    }

                    @Override
                    public void established(EstablishedStream stream) {
                        stream.connection().close(null, "the probe has finished");
                        result.complete(Optional.empty());
                    }

                    @Override
                    public void failed(ConnectionStepResult step) {
                        result.complete(Optional.of(step));
                    }
                },
                true));
        return result;
    }

    @Override
    public boolean isFederated(String domain) {
        return host.isFederated().test(domain);
    }

    @Override
    public CompletionStage<Optional<String>> checkOwnCertificate(String domain) {
        return services.connections().objection(services.connections().tls().chain(domain), domain);
    }

    /**
     * Hands this node's outbound links over to its standby node, and closes the port and all streams. The stage never
     * fails, and completes within a few seconds.
     */
    @Override
    public CompletionStage<Void> close() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        try {
            services.loop().execute(() -> {
                closing = true;
                subscriptions.forEach(ListenerRegistration::close);
                updatePort()
                        .whenComplete(
                                (done, failed) -> finishClosing(services.nanos() + CLOSE_TIMEOUT.toNanos(), closed));
            });
        } catch (RejectedExecutionException stopped) {
            closed.complete(null);
        }
        return closed.whenComplete((done, failed) -> {
            worker.shutdown();
            meters.forEach(host.registry()::remove);
        });
    }

    /**
     * Polls until the outbound links have moved to the standby node and the inbound streams have closed, or until the
     * deadline. Then completes {@code closed}.
     */
    private void finishClosing(long deadlineNanos, CompletableFuture<Void> closed) {
        boolean overdue = services.nanos() - deadlineNanos > 0;
        if (overdue || !host.cluster().serving() || !links.transfer()) {
            closeInboundStreams();
            boolean flushed = links.status().stream().noneMatch(link -> link.connected() && link.queuedStanzas() > 0);
            if (overdue
                    || (flushed
                            && services.sessions().stream()
                                    .allMatch(session -> session.stream().initiated()))) {
                links.close();
                closed.complete(null);
                return;
            }
        }
        services.after(CLOSE_POLL_INTERVAL, () -> finishClosing(deadlineNanos, closed));
    }
}
