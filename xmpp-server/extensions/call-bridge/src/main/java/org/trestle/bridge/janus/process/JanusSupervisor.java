package org.trestle.bridge.janus.process;

import io.netty.channel.EventLoop;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Backoff;
import org.trestle.bridge.janus.api.JanusSession;
import org.trestle.bridge.janus.api.JanusSocket;

/**
 * Runs the Janus process, and restarts it when it exits or its API session ends. Each process gets a new port and
 * secret, so that leftovers of an earlier process cannot block it. The kernel kills a child process when the thread that
 * started it ends, so a single thread starts all processes and lives as long as the bridge.
 */
public final class JanusSupervisor implements AutoCloseable {
    /** Is notified whether each attempt to start Janus has succeeded. Called on the event loop. */
    public interface Listener {
        /** Janus is ready. The session is closed when the process ends. */
        void started(JanusSession session);

        /** Janus did not become ready, or keeps exiting soon after its start. It will be started again. */
        void failedToStart();
    }

    private static final Logger log = LoggerFactory.getLogger(JanusSupervisor.class);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration CONNECT_INTERVAL = Duration.ofMillis(25);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The initial delay before Janus is restarted. The delay doubles each time a process exits sooner than
     * {@link #STABLE_AFTER}.
     */
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(30));

    private static final Duration STABLE_AFTER = Duration.ofSeconds(5);
    /** Calls do not wait for a restart that is delayed for longer than this. */
    private static final long MAX_WAIT_MILLIS = 2000;

    private static final int REPORTED_LINES = 5;

    private final JanusConfigWriter config;
    private final JanusLauncher launcher;
    private final EventLoop loop;
    private final Listener listener;
    private final Thread thread = new Thread(this::supervise, "janus");
    private volatile JanusLauncher.@Nullable Running process;
    private final CountDownLatch stopping = new CountDownLatch(1);

    public JanusSupervisor(JanusConfigWriter config, JanusLauncher launcher, EventLoop loop, Listener listener) {
        this.launcher = launcher;
        this.config = config;
        this.loop = loop;
        this.listener = listener;
    }

    public void start() {
        thread.setDaemon(true);
        thread.start();
    }

    private void supervise() {
        Duration delay = BACKOFF.first();
        try {
            while (!isStopped()) {
                long startNanos = System.nanoTime();
                CompletableFuture<JanusSession> session = new CompletableFuture<>();
                String outcome = runOnce(session);
                if (isStopped()) {
                    return;
                }
                boolean stable = !session.isCompletedExceptionally()
                        && session.isDone()
                        && System.nanoTime() - startNanos > STABLE_AFTER.toNanos();
                delay = stable ? BACKOFF.first() : BACKOFF.after(delay);
                boolean keepsExiting = delay.toMillis() > MAX_WAIT_MILLIS;
                loop.execute(() -> report(session, outcome, keepsExiting));
                if (stopping.await(delay.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void report(CompletableFuture<JanusSession> session, String outcome, boolean keepsExiting) {
        if (session.cancel(false)) {
            log.error("Janus did not start, and will be started again: {}", outcome);
            listener.failedToStart();
        } else {
            log.warn("Janus has stopped and is being restarted; its participants rejoin: {}", outcome);
            session.join().close("it has exited");
            if (keepsExiting) {
                log.error("Janus keeps exiting soon after its start");
                listener.failedToStart();
            }
        }
    }

    /** Runs one process until it exits, and describes its end. */
    private String runOnce(CompletableFuture<JanusSession> session) throws InterruptedException {
        JanusLauncher.Running janus = null;
        try {
            InetSocketAddress control = freeLoopbackPort();
            String secret = UUID.randomUUID().toString();
            JanusLauncher.Running started = launcher.start(config.script(control, secret));
            process = janus = started;
            if (isStopped()) {
                return "the bridge is stopping";
            }
            loop.execute(() -> {
                loop.schedule(() -> killIfNotReady(started, session), START_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                connect(started, control, secret, session);
            });
            String output = readOutput(janus.output());
            return janus.awaitExit() + (output.isEmpty() ? "" : "; last output: " + output);
        } catch (IOException failure) {
            return failure.toString();
        } finally {
            if (janus != null) {
                process = null;
                janus.kill();
            }
        }
    }

    private static void killIfNotReady(JanusLauncher.Running janus, CompletableFuture<JanusSession> session) {
        if (!session.isDone()) {
            log.warn("Janus did not open its control port within {} s", START_TIMEOUT.toSeconds());
            janus.kill();
        }
    }

    private void connect(
            JanusLauncher.Running janus,
            InetSocketAddress control,
            String secret,
            CompletableFuture<JanusSession> result) {
        if (!isCurrent(janus)) {
            return;
        }
        JanusSocket.connect(loop, control, secret).whenComplete((session, failure) -> {
            if (failure != null) {
                loop.schedule(
                        () -> connect(janus, control, secret, result),
                        CONNECT_INTERVAL.toMillis(),
                        TimeUnit.MILLISECONDS);
            } else if (result.complete(session)) {
                log.info("Janus is running as {}, with its control port at {}", janus.description(), control.getPort());
                session.closed().thenAccept(reason -> {
                    if (isCurrent(janus)) {
                        log.warn("replacing Janus, because {}", reason);
                        janus.kill();
                    }
                });
                listener.started(session);
            }
        });
    }

    /** Janus reports ordinary races between participants as errors, so its output is logged only at debug level. */
    private static String readOutput(InputStream janus) {
        Deque<String> last = new ArrayDeque<>();
        try (BufferedReader output = new BufferedReader(new InputStreamReader(janus, StandardCharsets.UTF_8))) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                log.debug("Janus: {}", line);
                if (!line.isBlank() && last.add(line.strip()) && last.size() > REPORTED_LINES) {
                    last.remove();
                }
            }
        } catch (IOException killed) {
            // Killing Janus may close the stream. The lines that were read are still reported.
        }
        return String.join(" | ", last);
    }

    private static InetSocketAddress freeLoopbackPort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
        }
    }

    /** Kills Janus, which has no state to save, and waits briefly for its exit. Must not be called on the event loop. */
    @Override
    public void close() {
        stopping.countDown();
        JanusLauncher.Running janus = process;
        if (janus != null) {
            janus.kill();
        }
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isCurrent(JanusLauncher.Running janus) {
        return !isStopped() && janus == process;
    }

    private boolean isStopped() {
        return stopping.getCount() == 0;
    }
}
