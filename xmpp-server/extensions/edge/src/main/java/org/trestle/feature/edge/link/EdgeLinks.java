package org.trestle.feature.edge.link;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.net.NettyTransportSelector;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;

/**
 * Keeps one control link to each enrolled edge. The links have their own thread, so heartbeats continue while clients overload
 * the node's other event loops. Thread-safe.
 */
public final class EdgeLinks implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(EdgeLinks.class);
    private static final Duration ENROLLMENT_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Parts parts;
    private final SecureRandom random = new SecureRandom();
    private final EventLoopGroup group = NettyTransportSelector.group(1, "edge-control");
    private final EventLoop loop = group.next();
    private final Map<String, EdgeLink> links = new ConcurrentSkipListMap<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable TunnelledClients clients;
    private volatile ListenerRegistration changes = () -> {};

    /**
     * The dependencies of the links.
     *
     * @param site this node's site label, or an empty string
     * @param loops the event loops for data connections
     * @param credentials supplies the cluster's TURN keys and revocations
     */
    public record Parts(
            Cluster cluster,
            String nodeName,
            String site,
            EdgeStore store,
            EventLoopGroup loops,
            Supplier<CredentialSnapshot> credentials,
            Supplier<Instant> clock) {}

    public EdgeLinks(Parts parts) {
        this.parts = parts;
    }

    /**
     * Starts connecting to the enrolled edge proxies. {@code served} receives the client connections that they forward.
     */
    public void start(TunnelledClients served) {
        clients = served;
        changes = parts.store().onChange(this::refresh);
        refresh();
    }

    /**
     * Applies the current replicated state to the links at once. Without this call, changed TURN keys reach an edge
     * only at its link's next timer tick.
     */
    public void refresh() {
        try {
            loop.execute(this::reconcile);
        } catch (RejectedExecutionException stopped) {
            log.debug("the links to the edges are closed");
        }
    }

    private void reconcile() {
        TunnelledClients served = clients;
        if (served == null) {
            return;
        }
        for (EdgeLink link : List.copyOf(links.values())) {
            EdgeRecord current = parts.store().edge(link.edge().name());
            if (current == null || !current.isSameEnrollment(link.edge())) {
                log.info(
                        "closing the tunnel to edge {}, which was {}",
                        link.edge().name(),
                        current == null ? "removed" : "enrolled again");
                links.remove(link.edge().name());
                link.close(parts.cluster().serving());
                notifyListeners();
            }
        }
        for (EdgeRecord edge : parts.store().edges()) {
            EdgeLink link = links.get(edge.name());
            if (link == null) {
                link = new EdgeLink(new EdgeLink.Dependencies(parts, loop, served, this::notifyListeners), edge);
                links.put(edge.name(), link);
                link.start();
            } else {
                link.update(edge);
            }
        }
    }

    private void notifyListeners() {
        listeners.forEach(Runnable::run);
    }

    /** Calls {@code changed}, which must not block, when a link has come up or gone down, or an edge has changed. */
    public ListenerRegistration onChange(Runnable changed) {
        listeners.add(changed);
        return () -> listeners.remove(changed);
    }

    /** Returns whether this node accepts new clients that connect through the edge proxies. */
    public boolean isAccepting() {
        TunnelledClients served = clients;
        return served != null && served.isAccepting();
    }

    /** Returns the site of a client: that of its edge if it has one with a label, and otherwise this node's. */
    public String siteOfClient(@Nullable String edge) {
        EdgeLink link = edge == null ? null : links.get(edge);
        String site = link == null ? "" : link.state().site();
        return site.isEmpty() ? parts.site() : site;
    }

    /** Returns the state of each link, ordered by the edge's name. */
    public List<LinkState> states() {
        return links.values().stream().map(EdgeLink::state).toList();
    }

    /** Returns for each enrolled edge whether its link is up. */
    public List<ServiceState> services() {
        return parts.store().edges().stream()
                .map(edge -> new ServiceState("edge " + edge.name(), failureOf(links.get(edge.name()))))
                .toList();
    }

    private static @Nullable String failureOf(@Nullable EdgeLink link) {
        if (link == null) {
            return ServiceState.NOT_STARTED;
        }
        LinkState state = link.state();
        if (state.up()) {
            return null;
        }
        LinkFailure failure = state.failure();
        return failure == null ? ServiceState.NOT_STARTED : "the tunnel " + failure.description();
    }

    /** Returns a stage that completes when the links to the edge proxies match this node's current replicated state. */
    public CompletionStage<Void> reconciled() {
        return CompletableFuture.runAsync(this::reconcile, loop);
    }

    /**
     * Completes when this node's link to an edge is up. Fails if that takes longer than {@link #ENROLLMENT_TIMEOUT}.
     */
    public CompletionStage<Void> whenUp(String name) {
        CompletableFuture<Void> up = new CompletableFuture<>();
        Runnable check = () -> {
            EdgeLink link = links.get(name);
            if (link != null && link.state().up()) {
                up.complete(null);
            }
        };
        return reconciled().thenCompose(current -> {
            ListenerRegistration subscription = onChange(check);
            check.run();
            return up.orTimeout(ENROLLMENT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((done, late) -> subscription.close());
        });
    }

    /** Asks an edge for its report. The stage fails if the link is down. */
    public CompletionStage<EdgeStatusReport> report(String name, boolean withLog) {
        CompletableFuture<EdgeStatusReport> report = new CompletableFuture<>();
        loop.execute(() -> {
            reconcile();
            EdgeLink link = links.get(name);
            if (link == null) {
                report.completeExceptionally(new ClosedChannelException());
            } else {
                link.requestReport(withLog, report);
            }
        });
        return report;
    }

    /**
     * Connects to another XMPP server through a randomly chosen edge proxy, in this site if possible. The returned
     * channel has no handlers, and reading is turned off.
     */
    public CompletionStage<Channel> connect(InetSocketAddress server, EventLoop target) {
        return CompletableFuture.supplyAsync(this::edgesForServers, loop)
                .thenComposeAsync(
                        usable -> usable.isEmpty()
                                ? CompletableFuture.failedFuture(
                                        new IOException("no edge with the option trestle.edge.server is connected"))
                                : usable.get(random.nextInt(usable.size()))
                                        .connect(server, TunnelTicket.create(random), target),
                        loop);
    }

    private List<EdgeLink> edgesForServers() {
        List<EdgeLink> usable =
                links.values().stream().filter(EdgeLink::connectsToServers).toList();
        List<EdgeLink> nearby = usable.stream().filter(EdgeLink::isNearby).toList();
        return nearby.isEmpty() ? usable : nearby;
    }

    /**
     * Enrolls a new edge proxy by sending it the secret from its enrollment token. The stage fails with a
     * {@link ConsoleException} that names the cause.
     */
    public CompletionStage<AdvertisedEdgeConfig> enroll(EdgeRecord edge, String secret) {
        CompletableFuture<AdvertisedEdgeConfig> enrolled = new CompletableFuture<>();
        ControlConnection connection = new ControlConnection(
                message -> {
                    if (message instanceof ControlMessage.Welcome welcome) {
                        enrolled.complete(welcome.profile());
                    }
                },
                failure -> enrolled.completeExceptionally(
                        new ConsoleException("nothing was changed, because the tunnel to " + edge.endpoint() + " "
                                + failure.description() + enrollmentAdvice(failure.kind()))));
        loop.execute(() -> {
            connection.open(loop, edge, new ControlMessage.Enroll(ControlMessage.VERSION, secret));
            Future<?> timeout = loop.schedule(
                    () -> connection.end(LinkFailure.SILENT), ENROLLMENT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            enrolled.whenComplete((profile, failure) -> {
                timeout.cancel(false);
                connection.close();
            });
        });
        return enrolled;
    }

    private static String enrollmentAdvice(LinkFailure.Kind kind) {
        return switch (kind) {
            case REFUSED, TIMED_OUT, OUTDATED -> "; " + kind.remedy();
            case WRONG_KEY, BROKEN -> "; check the address and the port";
            case REJECTED, FOREIGN, TRIAL -> "";
        };
    }

    /** Closes all links and resets their clients. May block. */
    @Override
    public void close() {
        changes.close();
        clients = null;
        loop.execute(() -> {
            links.values().forEach(link -> link.close(false));
            links.clear();
        });
        group.shutdownGracefully(0, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(STOP_TIMEOUT.toMillis());
    }
}
