package org.trestle.bridge.janus;

import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.call.MediaBackend;
import org.trestle.bridge.janus.process.JanusConfigWriter;
import org.trestle.bridge.janus.process.JanusInstallation;
import org.trestle.bridge.janus.process.JanusLauncher;
import org.trestle.bridge.janus.process.JanusSupervisor;
import org.trestle.bridge.link.BridgeClusterLink;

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

    private final JanusBackend backend;
    private final JanusSupervisor supervisor;

    public JanusService(Settings settings, BridgeClusterLink link, EventLoop loop) throws IOException {
        JanusTurnCredentials relays = new JanusTurnCredentials(link);
        String turnUrl = TurnRestEndpoint.listen(loop, relays);
        backend = new JanusBackend(settings.capacity(), settings.fallback(), relays, loop, System::nanoTime);
        supervisor = new JanusSupervisor(
                new JanusConfigWriter(settings.installation(), turnUrl), settings.launcher(), loop, backend);
    }

    public MediaBackend backend() {
        return backend;
    }

    /** Starts Janus. The stage completes on the event loop when calls can be hosted, in Janus or by the fallback. */
    public CompletionStage<Void> start() {
        supervisor.start();
        return backend.ready();
    }

    @Override
    public void close() {
        supervisor.close();
    }
}
