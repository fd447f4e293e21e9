package org.trestle.bridge;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.time.SystemTimers;
import org.trestle.bridge.BridgeConfig.MediaChoice;
import org.trestle.bridge.call.CallRegistry;
import org.trestle.bridge.call.CallStanzaHandler;
import org.trestle.bridge.call.MediaBackend;
import org.trestle.bridge.janus.JanusService;
import org.trestle.bridge.janus.process.JanusInstallation;
import org.trestle.bridge.janus.process.JanusLauncher;
import org.trestle.bridge.janus.process.SystemJanusCheck;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NettyNodeDialer;
import org.trestle.bridge.link.NodeListFile;
import org.trestle.bridge.link.PackagedBridgeLink;
import org.trestle.bridge.mesh.MeshBackend;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.runtime.config.ConfigurationException;

/** Assembles and runs the packaged call bridge. It keeps no calls on disk: after a restart, the participants rejoin. */
public final class BridgeService implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(BridgeService.class);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final EventLoopGroup group;
    private final EventLoop loop;
    private final ExecutorService resolver;
    private final ComponentLink connections;
    private final BridgeClusterLink link;
    private final CallStanzaHandler stanzas;
    private final @Nullable JanusService janus;
    private final MediaBackend media;
    private final CallRegistry calls;
    private final CompletableFuture<Void> accepted = new CompletableFuture<>();

    /**
     * @param defaultData the directory for the files of Janus, unless the configuration names one
     * @param defaultState the directory for the list of nodes, unless the configuration names one
     */
    public BridgeService(BridgeConfig config, Path defaultData, Path defaultState) throws ConfigurationException {
        String domain = config.domain();
        String secret = config.secret();
        if (domain == null || secret == null) {
            throw new ConfigurationException("trestle.bridge.domain or trestle.bridge.secret is not set; "
                    + "\"trestle bridge init\" on a node writes a complete configuration");
        }
        MediaBackend mesh = new MeshBackend();
        Path directory = Objects.requireNonNullElse(config.data(), defaultData).resolve("janus-" + domain);
        JanusSearch search = findJanus(config, directory, mesh);
        JanusService.Settings settings = search.settings();
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("bridge"), NioIoHandler.newFactory());
        loop = group.next();
        resolver = Executors.newFixedThreadPool(2, new DefaultThreadFactory("bridge-resolver", true));
        KnownNodes nodes = NodeListFile.load(
                Objects.requireNonNullElse(config.data(), defaultState).resolve("nodes-" + domain),
                config.nodes(),
                resolver);
        String site = config.site().isEmpty() ? null : config.site();
        connections = new ComponentLink(
                new FailoverLink.Environment(
                        new SystemTimers(loop), new NettyNodeDialer(loop, resolver, nodes), nodes, null, ""),
                DomainJid.of(domain),
                DomainJid.of(Objects.requireNonNullElse(config.serverDomain(), ComponentAddresses.parent(domain))),
                secret,
                site != null,
                new LinkEvents());
        link = new PackagedBridgeLink(connections, DomainJid.of(domain), site);
        if (settings == null) {
            janus = null;
            media = mesh;
        } else {
            try {
                janus = new JanusService(settings, link, loop);
            } catch (IOException failure) {
                throw new ConfigurationException("Janus cannot be set up: " + failure.getMessage());
            }
            media = janus.backend();
        }
        calls = new CallRegistry(link, secret, media, System::nanoTime);
        calls.warning(search.warning());
        stanzas = new CallStanzaHandler(calls);
    }

    private final class LinkEvents implements FailoverLink.Listener {
        @Override
        public void connected() {
            heartbeat();
        }

        @Override
        public void received(Stanza stanza) {
            stanzas.handle(stanza);
        }
    }

    /**
     * @param settings how to run Janus, or null if media is to flow directly between the participants (mesh mode)
     * @param warning why the installed Janus is outdated or unusable, or null
     */
    private record JanusSearch(
            JanusService.@Nullable Settings settings,
            @Nullable String warning) {}

    private static JanusSearch findJanus(BridgeConfig config, Path directory, MediaBackend mesh)
            throws ConfigurationException {
        boolean installed = Files.exists(config.janus());
        warn(installed ? SystemJanusCheck.warning(Path.of("/proc/net")) : null);
        if (config.media() == MediaChoice.MESH) {
            return new JanusSearch(null, null);
        }
        try {
            JanusInstallation installation = JanusInstallation.locate(config.janus());
            String versionWarning = installation.checkVersion();

            JanusLauncher launcher = JanusLauncher.forThisHost(directory);
            warn(versionWarning);
            warn(launcher.warning());
            return new JanusSearch(
                    new JanusService.Settings(
                            installation,
                            launcher,
                            config.participants(),
                            config.media() == MediaChoice.AUTO ? mesh : null),
                    versionWarning);
        } catch (IOException unusable) {
            if (config.media() == MediaChoice.JANUS) {
                throw new ConfigurationException("trestle.bridge.media is janus, but " + unusable.getMessage());
            }
            String reason = "calls are limited to the mesh, because Janus is unavailable: " + unusable.getMessage();
            if (installed) {
                warn(reason);
            } else {
                log.info("{}", reason);
            }
            return new JanusSearch(null, installed ? reason : null);
        }
    }

    private static void warn(@Nullable String warning) {
        if (warning != null) {
            log.warn("{}", warning);
        }
    }

    /** Starts to connect. The stage completes when the cluster has accepted the bridge and the media server is ready. */
    public CompletionStage<Void> start() {
        CompletionStage<Void> mediaReady = janus == null ? CompletableFuture.completedFuture(null) : janus.start();
        loop.execute(connections::start);
        long interval = HEARTBEAT_INTERVAL.toMillis();
        loop.scheduleWithFixedDelay(this::heartbeat, interval, interval, TimeUnit.MILLISECONDS);
        return accepted.runAfterBothAsync(
                mediaReady,
                () -> log.info(
                        "READY call bridge {}: media mode {}, up to {} participants per call",
                        link.domain(),
                        media.mode(),
                        media.capacity()),
                loop);
    }

    /**
     * Sends a heartbeat to the cluster without waiting for the answer to the previous one, which is slow during a
     * leader election. A missing answer is ignored, because the link already logs connection failures. A bridge that
     * cannot carry media sends no heartbeats, so that the cluster moves its calls.
     */
    private void heartbeat() {
        calls.closeLostCalls();
        if (media.isAvailable()) {
            calls.heartbeat().thenAccept(this::answered);
        }
    }

    private void answered(Iq answer) {
        Element error = answer.child("error", Namespaces.CLIENT);
        if (error == null) {
            accepted.complete(null);
        } else {
            Element text = error.child("text", Namespaces.STANZA_ERRORS);
            log.warn("the node refused a heartbeat: {}", text == null ? "no reason given" : text.text());
        }
    }

    /** Disconnects, so that the cluster moves the calls to another bridge. Blocks until the event loop has stopped. */
    @Override
    public void close() {
        loop.execute(() -> {
            connections.close();
            media.close();
        });
        if (janus != null) {
            janus.close();
        }
        resolver.shutdownNow();
        group.shutdownGracefully(0, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(STOP_TIMEOUT.toMillis());
    }
}
