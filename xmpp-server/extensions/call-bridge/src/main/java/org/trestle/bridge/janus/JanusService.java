package org.trestle.bridge.janus;

import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.call.MediaBackend;
import org.trestle.bridge.janus.process.JanusConfigWriter;
import org.trestle.bridge.janus.process.JanusInstallation;
import org.trestle.bridge.janus.process.JanusLauncher;
import org.trestle.bridge.janus.process.JanusSupervisor;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;

/** Assembles the private Janus, its source of TURN credentials and the media backend. Not for use on the event loop. */
public final class JanusService implements AutoCloseable {
    /**
     * @param launcher starts the Janus processes
     * @param capacity the maximum number of participants per call
     * @param fallback hosts the calls while Janus cannot be started
     */
    public record Settings(
            JanusInstallation installation,
            JanusLauncher launcher,
            int capacity,
            @Nullable MediaBackend fallback) {}

    private static final Logger log = LoggerFactory.getLogger(JanusService.class);

    private final JanusBackend backend;
    private final JanusSupervisor supervisor;
    private final boolean hasFallback;
    private final EventLoop loop;
    private final HostNetworkMonitor network;

    public JanusService(Settings settings, BridgeClusterLink link, EventLoop loop) throws IOException {
        JanusTurnCredentials relays = new JanusTurnCredentials(link);
        String turnUrl = TurnRestEndpoint.listen(loop, relays);
        backend = new JanusBackend(settings.capacity(), settings.fallback(), relays, loop, System::nanoTime);
        supervisor = new JanusSupervisor(
                new JanusConfigWriter(settings.installation(), turnUrl), settings.launcher(), loop, backend);
        hasFallback = settings.fallback() != null;
        this.loop = loop;
        network = HostNetworkMonitor.start();
    }

    public MediaBackend backend() {
        return backend;
    }

    /**
     * Starts Janus, or lets the fallback host calls until the host has an address for it. The stage completes on the event
     * loop when calls can be hosted.
     */
    public CompletionStage<Void> start() {
        if (!hasFallback || hasUsableAddress(network.current())) {
            startJanus();
        } else {
            log.warn("Janus starts when this host has an IPv4 address that other hosts can reach");
            loop.execute(backend::failedToStart);
            network.onPoll(now -> {
                if (hasUsableAddress(now)) {
                    startJanus();
                }
            });
        }
        return backend.ready();
    }

    /** A running Janus lists the addresses again for each participant, so the monitor is no longer needed. */
    private void startJanus() {
        network.close();
        supervisor.start();
    }

    private static boolean hasUsableAddress(HostNetwork host) {
        return host.reachable().stream().anyMatch(HostAddress::isIpv4);
    }

    @Override
    public void close() {
        network.close();
        supervisor.close();
    }
}
