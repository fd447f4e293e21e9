package org.trestle.node.ssh;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.accounts.SshAccess;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Suggestions;
import org.trestle.node.pki.FileArea;
import org.trestle.node.ports.Listening;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.stream.LoginWatch;

/**
 * Provides the console over SSH. The port is open only while at least one account has SSH access, and the SSH library
 * is not loaded until then.
 */
public final class SshService implements Capability {
    private static final Logger log = LoggerFactory.getLogger(SshService.class);
    /** The maximum number of concurrent shells and commands. */
    private static final int MOST = 48;

    private static final long IDLE_SECONDS = 60;

    private final Parts parts;
    private final TaskMonitor monitor;
    private final SshPlace place;
    private final SshCallers callers;
    private final ExecutorService threads = threads();
    /** Opens and closes the port, which may block. */
    private final ExecutorService porter = Executors.newSingleThreadExecutor(SshService::daemon);

    private @Nullable SshDoor door;
    private final List<Subscription> changes = new ArrayList<>();

    /**
     * The dependencies.
     *
     * @param place the state that {@code user ssh} shows
     * @param mechanisms the SASL mechanisms of the client port, whose rate limits also apply here
     */
    public record Parts(
            NodeConfig config,
            Cluster cluster,
            SshPlace place,
            SaslMechanisms mechanisms,
            Operators operators,
            SshAccess access,
            LoginWatch journal,
            Commands commands,
            FileArea files,
            Suggestions.Values values) {}

    public SshService(Parts parts, MeterRegistry registry) {
        this.monitor = new TaskMonitor("ssh-port", registry);
        this.parts = parts;
        this.place = parts.place();
        this.callers = new SshCallers(parts.operators(), parts.access());
    }

    private static ExecutorService threads() {
        return new ThreadPoolExecutor(
                0, MOST, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), SshService::daemon);
    }

    private static final AtomicInteger COUNT = new AtomicInteger();

    static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "ssh-" + COUNT.incrementAndGet());
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public String name() {
        return "SSH";
    }

    @Override
    public void begin() throws ConsoleException {
        if (place.port() == 0) {
            return;
        }
        changes.add(parts.access().watch(this::soon));
        changes.add(parts.cluster().onServing(serves -> soon()));
    }

    private void soon() {
        try {
            porter.execute(this::look);
        } catch (RejectedExecutionException closing) {
            log.trace("ssh: closing", closing);
        }
    }

    /** Opens the port when the first account gains SSH access, and closes it when the last one loses it. */
    private void look() {
        boolean wanted = callers.any();
        if (!wanted && !parts.cluster().serving()) {
            return; // A joining node has not received the cluster's accounts yet.
        }
        if (!wanted) {
            monitor.succeeded();
        }
        if (door != null) {
            door.keepOnly(callers);
        }
        if (wanted && door == null) {
            open();
        } else if (!wanted && door != null) {
            shut();
            log.info("closed the SSH port: no account has SSH access");
        }
    }

    private void open() {
        try {
            List<InetAddress> addresses =
                    Listening.of(List.of(parts.config().listen().address())).addresses();
            TypedLines lines = new TypedLines(parts.commands(), parts.files());
            Prompt.Help help = new Prompt.Help(parts.commands().verbs(), parts.values());
            Shell.Parts shell = new Shell.Parts(parts.config().node().name(), lines, callers, help);
            SshLogins logins = new SshLogins(parts.mechanisms(), callers, parts.journal());
            door = SshDoor.open(
                    addresses, place.port(), new SshDoor.Parts(place.key(), logins, parts.journal(), shell, threads));
            place.tell("open");
            monitor.succeeded();
            log.info(
                    "listening for SSH on {} port {}; this node's key is {}",
                    parts.config().listen().address(),
                    place.port(),
                    place.key().fingerprint());
        } catch (IOException | ConsoleException unusable) {
            place.tell("closed: " + unusable.getMessage() + "; set trestle.listen.ssh to a free port");
            log.warn("SSH is not available: port {} cannot be used: {}", place.port(), unusable.getMessage());
            monitor.failed(unusable);
        }
    }

    private void shut() {
        SshDoor present = door;
        door = null;
        place.tell(SshPlace.NOBODY);
        if (present != null) {
            try {
                present.close();
            } catch (IOException unusable) {
                log.debug("ssh: closing: {}", unusable.getMessage());
            }
        }
    }

    @Override
    public void close() {
        changes.forEach(Subscription::close);
        porter.execute(this::shut);
        porter.shutdown();
        try {
            if (!porter.awaitTermination(IDLE_SECONDS, TimeUnit.SECONDS)) {
                log.warn("ssh: timed out while closing the port");
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        threads.shutdownNow();
    }
}
