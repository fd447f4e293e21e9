package org.trestle.bridge.connector;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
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
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.SystemTimers;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NettyNodeDialer;
import org.trestle.bridge.link.NodeListFile;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.pki.TlsIdentityProvider;

/** Assembles and runs the connector. */
public final class ConnectorService implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ConnectorService.class);

    /** The local streams are not encrypted unless the program asks for it, so they must not leave the host. */
    private static final String LISTEN_ADDRESS = "127.0.0.1";

    /** The number of local streams. Jigasi opens one for each call. */
    private static final int MAX_STREAMS = 256;

    /** The size of the unacknowledged stanzas of all streams, of which each gets an equal share. */
    private static final int MAX_BACKLOG_BYTES = 16 << 20;

    private static final WriteBufferWaterMark UNREAD_BYTES = new WriteBufferWaterMark(32 << 10, 64 << 10);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final ConnectorConfig config;
    private final @Nullable SSLContext tls;
    private final EventLoopGroup group;
    private final EventLoop loop;
    private final FailoverLink.Environment environment;
    private final List<Channel> ports = new ArrayList<>();
    private final Set<LocalStream> streams = new HashSet<>();
    private final Map<DomainJid, LocalComponentStream> components = new HashMap<>();

    /** @param defaultData the directory for generated files, unless the configuration names one */
    public ConnectorService(ConnectorConfig config, Path defaultData) throws ConfigurationException {
        this.config = config;
        Path data = Objects.requireNonNullElse(config.data(), defaultData);
        tls = config.startTls() ? tlsContext(config, data) : null;
        Executor blocking = BoundedExecutors.create("connector-resolver", 4, 256);
        KnownNodes nodes = NodeListFile.load(data.resolve("connector-nodes"), config.nodes(), blocking);
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("connector"), NioIoHandler.newFactory());
        loop = group.next();
        environment = new FailoverLink.Environment(
                new SystemTimers(loop), new NettyNodeDialer(loop, blocking, nodes), nodes, config.giveUpAfter());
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
        listen(
                "component-port",
                config.componentPort(),
                () -> new LocalComponentStream(config, environment, components));
        listen(
                "client-port",
                config.clientPort(),
                () -> new LocalClientStream(environment, tls, config.componentPort()));
        log.info(
                "READY connector: components connect to {}:{}, and clients to {}:{}",
                LISTEN_ADDRESS,
                config.componentPort(),
                LISTEN_ADDRESS,
                config.clientPort());
    }

    private void listen(String option, int port, Supplier<LocalStream> factory) throws ConfigurationException {
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNREAD_BYTES)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, factory.get());
                    }
                })
                .bind(new InetSocketAddress(LISTEN_ADDRESS, port))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            close();
            throw new ConfigurationException("cannot listen on " + LISTEN_ADDRESS + ":" + port + ": "
                    + FailureCauses.describe(bound.cause()) + "; stop the program that uses this port, or change"
                    + " trestle.connector." + option);
        }
        loop.execute(() -> ports.add(bound.channel()));
    }

    private void accept(Channel channel, LocalStream stream) {
        stream.limitBacklog(() -> MAX_BACKLOG_BYTES / Math.max(1, streams.size()));
        channel.pipeline().addLast(NettyNodeDialer.batchingFlushes(), stream);
        if (streams.size() >= MAX_STREAMS) {
            loop.execute(() -> stream.end(
                    "resource-constraint",
                    "the connector already serves " + MAX_STREAMS + " streams; run a second one on other ports"));
        } else {
            streams.add(stream);
            stream.finished().thenRun(() -> streams.remove(stream));
        }
    }

    /** Ends the local streams, and blocks for a few seconds at most until the nodes have acknowledged their stanzas. */
    @Override
    public void close() {
        Promise<Boolean> finished = loop.newPromise();
        loop.execute(() -> {
            ports.forEach(Channel::close);
            List<LocalStream> open = List.copyOf(streams);
            open.forEach(stream -> stream.end("system-shutdown", "the connector is stopping"));
            CompletableFuture.allOf(open.stream()
                            .map(stream -> stream.finished().toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new))
                    .thenRun(() -> finished.setSuccess(true));
        });
        if (!finished.awaitUninterruptibly(STOP_TIMEOUT.toMillis())) {
            log.warn(
                    "no node has acknowledged the last stanzas within {} s; they may be lost",
                    STOP_TIMEOUT.toSeconds());
        }
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(STOP_TIMEOUT.toMillis());
    }
}
