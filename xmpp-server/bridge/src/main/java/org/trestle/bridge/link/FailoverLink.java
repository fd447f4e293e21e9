package org.trestle.bridge.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.FailureCauses;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Keeps the bridge connected to two nodes, or to one if only one is configured. It sends over the older connection and
 * receives over both, so the loss of one node loses no stanza. If both fall silent, as they do when their site is cut
 * off, it tries further nodes at once. Confined to the bridge's event loop, which must use NIO.
 */
public final class FailoverLink implements BridgeClusterLink, NodeConnection.Events {
    private static final Logger log = LoggerFactory.getLogger(FailoverLink.class);
    private static final int CONNECTIONS = 2;
    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration PROBE_AFTER = Duration.ofSeconds(1);

    /**
     * How long a connection to a node may be silent before it is closed, provided that the connection to another node
     * is responsive.
     */
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(10);
    /** How often a bridge with a site label tries to return to its preferred nodes. */
    private static final Duration RETURN_INTERVAL = Duration.ofSeconds(5);

    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

    /** The delay before the next attempt after a node has refused the bridge or has closed its stream. */
    private static final Duration REFUSED_DELAY = Duration.ofSeconds(2);

    /**
     * The settings for the call bridge's connections to the nodes.
     *
     * @param site the bridge's site label, or an empty string. A bridge with a label returns to the first nodes when
     *     they are available again
     * @param nodes the addresses of the nodes' component ports, in order of preference
     * @param fingerprints the fingerprints of the trusted node certificates; see {@link NodeTrustManager}
     * @param resolver runs the name lookups and the TLS setup, which block
     */
    public record Settings(
            DomainJid domain,
            String secret,
            String site,
            List<NodeAddress> nodes,
            List<String> fingerprints,
            Executor resolver) {}

    private final Settings settings;
    private final EventLoop loop;
    private final DomainJid server;
    private final StanzaResendBuffer output = new StanzaResendBuffer();
    private final List<NodeConnection> connections = new ArrayList<>();
    private final Map<String, CompletableFuture<Iq>> requests = new HashMap<>();

    /** The last failure of each node, so that a failure that repeats is logged once. */
    private final Map<NodeAddress, String> failures = new HashMap<>();

    private final Map<NodeAddress, Long> retryAfterNanos = new HashMap<>();
    private Consumer<Stanza> receiver = stanza -> {};
    private Runnable onConnected = () -> {};
    private @Nullable NodeConnection sending;

    /** The connection that delivered the stanza that is being handled; null at other times. */
    private @Nullable NodeConnection receiving;

    private @Nullable Future<?> ticks;
    private int nextNode;
    private long nextReturnNanos = System.nanoTime();

    /** When the latest connection was authenticated. */
    private long authenticatedNanos;

    private @Nullable NodeConnection newest;

    public FailoverLink(Settings settings, EventLoop loop) {
        this.settings = settings;
        this.loop = loop;
        String domain = settings.domain().domain();
        this.server = DomainJid.of(domain.substring(domain.indexOf('.') + 1));
    }

    /**
     * @param stanzas receives all stanzas except the answers to {@link #ask}
     * @param connected runs whenever the bridge starts to send over another connection
     */
    public void start(Consumer<Stanza> stanzas, Runnable connected) {
        receiver = stanzas;
        onConnected = connected;
        ticks = loop.scheduleWithFixedDelay(this::tick, 0, TICK.toMillis(), TimeUnit.MILLISECONDS);
    }

    public void close() {
        if (ticks != null) {
            ticks.cancel(false);
        }
        ticks = null;
        List.copyOf(connections).forEach(NodeConnection::closeGracefully);
    }

    /**
     * Closes the connection over which the bridge currently sends, so that it fails over to another node. Used when the
     * current node cannot serve the bridge.
     */
    public void abandonNode(String reason) {
        if (sending != null) {
            sending.close(reason);
        }
    }

    @Override
    public DomainJid domain() {
        return settings.domain();
    }

    @Override
    public @Nullable String site() {
        return settings.site().isEmpty() ? null : settings.site();
    }

    @Override
    public void send(Stanza stanza) {
        ByteBuf bytes = Unpooled.buffer();
        stanza.encode(bytes);
        NodeConnection origin = receiving;
        if (origin != null
                && origin != sending
                && server.equals(stanza.to())
                && stanza instanceof Iq iq
                && !iq.isRequest()) {
            // Answer a node's request over the connection that delivered it, because only that node expects the
            // response.
            origin.write(ByteBufUtil.getBytes(bytes));
        } else if (!output.send(ByteBufUtil.getBytes(bytes))) {
            log.warn("dropped a stanza, because the nodes have not acknowledged the earlier ones");
        }
    }

    @Override
    public long backlogBytes() {
        return output.bytes();
    }

    @Override
    public CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request) {
        if (sending == null) {
            return CompletableFuture.failedFuture(new IllegalStateException("no node is connected"));
        }
        String id = UUID.randomUUID().toString();
        CompletableFuture<Iq> answer = new CompletableFuture<>();
        requests.put(id, answer);
        Future<?> timeout = loop.schedule(
                () -> answer.completeExceptionally(new TimeoutException("the node did not answer")),
                ANSWER_TIMEOUT.toMillis(),
                TimeUnit.MILLISECONDS);
        send(Iq.of(type, from, server, id, request));
        return answer.whenComplete((done, failure) -> {
            requests.remove(id);
            timeout.cancel(false);
        });
    }

    private void tick() {
        boolean anyResponsive = connections.stream().anyMatch(FailoverLink::isResponsive);
        Duration timeout = anyResponsive ? FAILOVER_TIMEOUT : SILENCE_TIMEOUT;
        for (NodeConnection connection : List.copyOf(connections)) {
            if (connection.silentNanos() > timeout.toNanos()) {
                connection.close("the node did not answer within " + timeout.toSeconds() + " s");
            } else if (connection != sending
                    && connection.isAuthenticated()
                    && connection.silentNanos() > PROBE_AFTER.toNanos()) {
                connection.write(StanzaResendBuffer.probe());
            }
        }
        List<NodeAddress> nodes = settings.nodes();
        for (int tried = 0; tried < nodes.size() && needsConnection(); tried++) {
            NodeAddress node = nodes.get(nextNode);
            nextNode = (nextNode + 1) % nodes.size();
            connectIfDue(node);
        }
        if (site() != null && System.nanoTime() - nextReturnNanos >= 0) {
            nextReturnNanos = System.nanoTime() + RETURN_INTERVAL.toNanos();
            nodes.stream().limit(CONNECTIONS).forEach(this::connectIfDue);
        }
        closeSurplus();
    }

    /** Returns whether there are too few connections, or none that answers or has just been started. */
    private boolean needsConnection() {
        return connections.size() < CONNECTIONS
                || connections.stream()
                        .allMatch(
                                each -> each.silentNanos() > (each.isAuthenticated() ? 2 : 1) * PROBE_AFTER.toNanos());
    }

    private void connectIfDue(NodeAddress node) {
        long now = System.nanoTime();
        if (retryAfterNanos.getOrDefault(node, now) - now <= 0
                && connections.stream().noneMatch(each -> each.node().equals(node))) {
            connect(node);
        }
    }

    /**
     * Closes the least preferred connection if more than two answer. The cluster delivers to the newest connection, so that
     * one stays, and the others first get time to deliver what is in flight.
     */
    private void closeSurplus() {
        List<NodeConnection> working =
                connections.stream().filter(FailoverLink::isResponsive).toList();
        if (working.size() > CONNECTIONS && System.nanoTime() - authenticatedNanos > FAILOVER_TIMEOUT.toNanos()) {
            working.stream()
                    .filter(each -> each != newest)
                    .max(Comparator.comparing(each -> settings.nodes().indexOf(each.node())))
                    .ifPresent(each -> {
                        log.info("leaving {}, because two other nodes are connected", each.node());
                        failures.put(each.node(), NodeConnection.CLOSED_BY_BRIDGE);
                        each.closeGracefully();
                    });
        }
    }

    private static boolean isResponsive(NodeConnection connection) {
        return connection.isAuthenticated() && connection.silentNanos() < 2 * PROBE_AFTER.toNanos();
    }

    private void connect(NodeAddress node) {
        NodeConnection connection = new NodeConnection(node, domain(), settings.secret(), this);
        connections.add(connection);
        settings.resolver().execute(() -> {
            try {
                InetAddress address = InetAddress.getByName(node.host());
                SSLEngine tls = address.isLoopbackAddress()
                        ? null
                        : NodeTrustManager.engine(node, server.domain(), settings.fingerprints());
                new Bootstrap()
                        .group(loop)
                        .channel(NioSocketChannel.class)
                        .option(ChannelOption.TCP_NODELAY, true)
                        .handler(new ChannelInitializer<Channel>() {
                            @Override
                            protected void initChannel(Channel channel) {
                                if (tls != null) {
                                    channel.pipeline().addLast(new SslHandler(tls));
                                }
                                channel.pipeline().addLast(connection);
                            }
                        })
                        .connect(address, node.port())
                        .addListener(result -> {
                            if (!result.isSuccess()) {
                                connection.close(FailureCauses.describe(result.cause()));
                            }
                        });
            } catch (UnknownHostException unknown) {
                loop.execute(() -> connection.close("the name " + node.host() + " does not resolve"));
            } catch (GeneralSecurityException unusable) {
                loop.execute(() -> connection.close("cannot initialize TLS: " + unusable.getMessage()));
            }
        });
    }

    @Override
    public void authenticated(NodeConnection connection) {
        failures.remove(connection.node());
        newest = connection;
        authenticatedNanos = System.nanoTime();
        log.info("connected to {} as {}", connection.node(), domain());
        chooseSending();
    }

    @Override
    public void received(NodeConnection connection, Stanza stanza) {
        boolean fromServer = stanza.from() == null || server.equals(stanza.from());
        if (fromServer && stanza instanceof Iq iq && !iq.isRequest()) {
            CompletableFuture<Iq> request = requests.get(iq.id());
            if (request != null) {
                request.complete(iq);
            } else if (connection == sending) {
                output.answered(iq.id(), !iq.isError());
            }
        } else {
            receiving = connection;
            try {
                receiver.accept(stanza);
            } finally {
                receiving = null;
            }
        }
    }

    @Override
    public void closed(NodeConnection connection, String reason) {
        connections.remove(connection);
        if (ticks == null) {
            return;
        }
        if (!reason.equals(failures.put(connection.node(), reason))) {
            log.warn("not connected to {}: {}; will retry", connection.node(), reason);
        }
        if (connection.wasAnswered()) {
            retryAfterNanos.put(connection.node(), System.nanoTime() + REFUSED_DELAY.toNanos());
        }
        if (connection == sending) {
            sending = null;
            output.switchTo(null);
            chooseSending();
        }
    }

    private void chooseSending() {
        for (NodeConnection connection : connections) {
            if (sending == null && connection.isAuthenticated()) {
                sending = connection;
                output.switchTo(connection::write);
                onConnected.run();
            }
        }
    }
}
