package org.trestle.bridge.connector;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.SystemTimers;
import org.trestle.bridge.http.PlainHttpEndpoint;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NettyNodeDialer;
import org.trestle.bridge.link.NodeListFile;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.pki.TlsIdentityProvider;

/** Assembles and runs the connector. Thread-safe; the streams are confined to one event loop. */
public final class ConnectorService implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ConnectorService.class);

    /** The streams from one other host or container that have not tried to log in. */
    private static final int MAX_PENDING_STREAMS_PER_ADDRESS = 32;

    /** The number of local streams. Jigasi opens one for each call. */
    private static final int MAX_STREAMS = 256;

    /** The size of the unacknowledged stanzas of all streams, of which each gets an equal share. */
    private static final int MAX_BACKLOG_BYTES = 16 << 20;

    private static final String NODES_FILE = "connector-nodes";
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final Object lock = new Object();
    private final InstanceName instance;
    private final Path data;
    private final Executor blocking = BoundedExecutors.create("connector-resolver", 4, 256);
    private final EventLoopGroup group;
    private final EventLoop loop;
    private final KnownNodes nodes;
    private final NettyNodeDialer dialer;
    private final ListeningSockets sockets;
    private final Set<LocalStream> streams = new HashSet<>();
    private final LocalComponents components;
    private final Map<String, ProgramPolicy> accountPolicies = BoundedMap.lru(MAX_STREAMS);
    private final ChannelHandler componentPort = initializer(this::newComponentStream);
    private final ChannelHandler clientPort = initializer(this::newClientStream);
    private final ChannelHandler monitoringPort = new PlainHttpEndpoint(url -> status().respond(url.path()));
    private volatile ConnectorConfig config;
    private volatile @Nullable SSLContext tls;
    private volatile boolean restartPending;
    private volatile boolean reloadFailed;

    /** @param defaultData the directory for generated files, unless the configuration names one */
    public ConnectorService(ConnectorConfig config, Path defaultData) throws ConfigurationException {
        this.config = config;
        data = Objects.requireNonNullElse(config.data(), defaultData);
        tls = config.startTls() ? tlsContext(config, data) : null;
        instance = InstanceName.of(config.instance(), data);
        nodes = NodeListFile.load(data.resolve(NODES_FILE), config.nodes(), blocking);
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("connector"), NioIoHandler.newFactory());
        loop = group.next();
        dialer = new NettyNodeDialer(loop, blocking, nodes);
        sockets = new ListeningSockets(loop);
        components = new LocalComponents(() -> this.config, this::environment, new LinuxHost(instance.text()));
    }

    private static SSLContext tlsContext(ConnectorConfig config, Path data) throws ConfigurationException {
        try {
            ServerIdentity identity = TlsIdentityProvider.configured(config.tls(), Instant.now());
            if (identity == null) {
                Path directory = data.resolve("connector-certificate");
                Files.createDirectories(directory);
                List<String> names = Stream.concat(config.domains().stream(), Stream.of("localhost"))
                        .distinct()
                        .toList();
                identity = new SelfSignedIdentityStore(directory, new SecureRandom()).identity(names, Instant.now());
            }
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {new SniKeyManager(identity)}, new TrustManager[0], null);
            return context;
        } catch (PkiException | GeneralSecurityException | IOException unusable) {
            throw new ConfigurationException("the certificate for STARTTLS is unusable: "
                    + FailureCauses.describe(unusable) + "; check trestle.connector.tls and trestle.connector.data");
        }
    }

    /** Opens the local ports. It blocks until they accept connections. */
    public void start() throws ConfigurationException {
        synchronized (lock) {
            try {
                log.info("READY connector: {}; this instance is {}", listen(config), instance.text());
                loop.execute(() -> components.configure());
            } catch (ConfigurationException unavailable) {
                close();
                throw unavailable;
            }
        }
    }

    /**
     * Applies a configuration, or fails without a change. It ends only the streams of components whose secret is gone.
     * The other streams keep their timeout and their site.
     */
    public void reload(ConnectorConfig next) throws ConfigurationException {
        synchronized (lock) {
            ConnectorConfig previous = config;
            if (!Objects.equals(next.data(), previous.data())) {
                throw new ConfigurationException(
                        "trestle.connector.data has changed; undo that, or restart the connector");
            }
            SSLContext nextTls = next.startTls() ? tlsContext(next, data) : null;
            KnownNodes nextNodes = NodeListFile.load(data.resolve(NODES_FILE), next.nodes(), blocking);
            String addresses = listen(next);
            Runnable apply = () -> {
                config = next;
                tls = nextTls;
                if (!next.nodes().equals(previous.nodes())) {
                    nodes.replaceWith(nextNodes);
                }
                components.configure();
            };
            loop.submit(apply).syncUninterruptibly();
            log.info("reloaded the configuration: {}", addresses);
        }
    }

    /** Sets the conditions of the process that the health check and the metrics show. */
    public void report(boolean isRestartPending, boolean hasReloadFailed) {
        restartPending = isRestartPending;
        reloadFailed = hasReloadFailed;
    }

    private ConnectorStatus status() {
        return new ConnectorStatus(
                Stream.concat(
                                streams.stream().flatMap(stream -> Stream.ofNullable(stream.status())),
                                components.launcherLinks().stream()
                                        .map(link -> new ConnectorStatus.Stream(link, ProgramState.UNKNOWN)))
                        .toList(),
                restartPending,
                reloadFailed);
    }

    /** Listens as configured, and returns a description for the log. */
    private String listen(ConnectorConfig wanted) throws ConfigurationException {
        List<InetAddress> addresses = ListeningSockets.available(wanted.listen());
        List<ListeningSockets.Port> ports = new ArrayList<>();
        for (InetAddress address : addresses) {
            ports.add(new ListeningSockets.Port(
                    new InetSocketAddress(address, wanted.componentPort()),
                    "trestle.connector.component-port or listen",
                    componentPort));
            ports.add(new ListeningSockets.Port(
                    new InetSocketAddress(address, wanted.clientPort()),
                    "trestle.connector.client-port or listen",
                    clientPort));
        }
        InetSocketAddress monitoring = wanted.monitoring();
        if (monitoring != null) {
            ports.add(new ListeningSockets.Port(monitoring, "trestle.connector.monitoring", monitoringPort));
        }
        sockets.update(ports);
        if (!addresses.stream().allMatch(InetAddress::isLoopbackAddress)) {
            log.warn(
                    "the connector accepts unencrypted streams beyond loopback; let only this host's containers reach its ports");
        }
        return "components connect to "
                + NetUtil.toSocketAddressString(ports.get(0).address()) + ", and clients to "
                + NetUtil.toSocketAddressString(ports.get(1).address())
                + (monitoring == null ? "" : "; monitoring is on " + NetUtil.toSocketAddressString(monitoring));
    }

    private FailoverLink.Environment environment() {
        return new FailoverLink.Environment(
                new SystemTimers(loop), dialer, nodes, config.giveUpAfter(), instance.text());
    }

    private LocalStream newComponentStream() {
        return new LocalComponentStream(components);
    }

    private LocalStream newClientStream() {
        return new LocalClientStream(environment(), tls, config.componentPort(), this::policyOf);
    }

    private ProgramPolicy policyOf(String account) {
        return accountPolicies.computeIfAbsent(
                account, first -> new ProgramPolicy(() -> config.program().timeouts()));
    }

    private ChannelHandler initializer(Supplier<LocalStream> factory) {
        return new ChannelInitializer<SocketChannel>() {
            @Override
            protected void initChannel(SocketChannel channel) {
                accept(channel, factory.get());
            }
        };
    }

    private void accept(SocketChannel channel, LocalStream stream) {
        InetAddress peer = channel.remoteAddress().getAddress();
        stream.limitBacklog(() -> MAX_BACKLOG_BYTES / Math.max(1, streams.size()));
        channel.pipeline().addLast(NettyNodeDialer.batchingFlushes(), stream);
        if (streams.size() >= MAX_STREAMS) {
            loop.execute(() -> stream.end(
                    "resource-constraint",
                    "the connector already serves " + MAX_STREAMS + " streams; run a second one on other ports"));
        } else if (!peer.isLoopbackAddress()
                && streams.stream().filter(each -> each.isPendingFrom(peer)).count()
                        >= MAX_PENDING_STREAMS_PER_ADDRESS) {
            loop.execute(() -> stream.end(
                    "resource-constraint", "too many streams from this address have not logged in; close them first"));
        } else {
            streams.add(stream);
            stream.finished().thenRun(() -> streams.remove(stream));
        }
    }

    /** Ends the local streams, and blocks for a few seconds at most until the nodes have acknowledged their stanzas. */
    @Override
    public void close() {
        synchronized (lock) {
            sockets.closeExcept(List.of());
            Promise<Boolean> finished = loop.newPromise();
            loop.execute(() -> {
                List<LocalStream> open = List.copyOf(streams);
                open.forEach(stream -> stream.endGracefully("system-shutdown", "the connector is stopping"));
                CompletableFuture.allOf(open.stream()
                                .map(stream -> stream.finished().toCompletableFuture())
                                .toArray(CompletableFuture<?>[]::new))
                        .runAfterBoth(components.stopLaunchers(), () -> finished.setSuccess(true));
            });
            if (!finished.awaitUninterruptibly(STOP_TIMEOUT.toMillis())) {
                log.warn(
                        "within {} s, no node has acknowledged the last stanzas, which may be lost, or a demote command has not ended",
                        STOP_TIMEOUT.toSeconds());
            }
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(STOP_TIMEOUT.toMillis());
            instance.close();
        }
    }
}
