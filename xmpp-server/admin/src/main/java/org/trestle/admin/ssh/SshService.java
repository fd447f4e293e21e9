package org.trestle.admin.ssh;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.CompletionSuggester;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.stream.LoginListener;

/**
 * Provides the console over SSH. The port is open only while at least one account has SSH access, and the SSH library
 * is not loaded until then.
 */
public final class SshService implements Subsystem {
    static final ThreadFactory THREADS =
            Thread.ofPlatform().name("ssh-", 1).daemon().factory();

    private static final Logger log = LoggerFactory.getLogger(SshService.class);
    /**
     * The maximum number of threads, three per channel. A shell uses two threads while it runs a command. The third is
     * headroom for the threads of closed connections, which take a moment to end.
     */
    private static final int MAX_THREADS = 3 * SshConnectionLimiter.MAX_OPEN_CHANNELS;

    private static final long IDLE_SECONDS = 60;

    private final Dependencies dependencies;
    private final BackgroundTaskHealth monitor;
    private final SshListenerStatus portState;
    private final SshAccounts callers;
    private final ExecutorService threads = threads();
    /** Opens and closes the port, which may block. */
    private final ExecutorService portExecutor = Executors.newSingleThreadExecutor(THREADS);

    private @Nullable SshEndpoint endpoint;
    private final List<ListenerRegistration> changes = new ArrayList<>();

    /**
     * The dependencies of the SSH service.
     *
     * @param portState the state of the SSH port, which the command {@code user ssh} shows
     * @param mechanisms the SASL mechanisms of the XMPP client port, whose rate limits also apply to SSH logins
     */
    public record Dependencies(
            NodeConfig config,
            Cluster cluster,
            SshListenerStatus portState,
            SaslMechanisms mechanisms,
            OperatorAccountStore operators,
            SshAccessStore access,
            LoginListener journal,
            CommandDispatcher commands,
            PkiDirectory files,
            CompletionSuggester.Values values) {}

    public SshService(Dependencies dependencies, MeterRegistry registry) {
        this.monitor = new BackgroundTaskHealth("ssh-port", registry);
        this.dependencies = dependencies;
        this.portState = dependencies.portState();
        this.callers = new SshAccounts(dependencies.operators(), dependencies.access());
    }

    private static ExecutorService threads() {
        return new ThreadPoolExecutor(
                0, MAX_THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), THREADS);
    }

    @Override
    public String name() {
        return "SSH";
    }

    @Override
    public List<ServiceState> services() {
        String state = portState.state();
        return portState.port() == 0 || !callers.any()
                ? List.of()
                : List.of(new ServiceState("SSH", state.equals(SshListenerStatus.OPEN) ? null : state));
    }

    @Override
    public void start() throws ConsoleException {
        if (portState.port() == 0) {
            return;
        }
        changes.add(dependencies.access().watch(this::scheduleUpdate));
        changes.add(dependencies.cluster().onServing(serves -> scheduleUpdate()));
    }

    private void scheduleUpdate() {
        try {
            portExecutor.execute(this::update);
        } catch (RejectedExecutionException closing) {
            log.trace("ssh: closing", closing);
        }
    }

    /** Opens the port when the first account gains SSH access, and closes it when the last one loses it. */
    private void update() {
        boolean wanted = callers.any();
        if (!wanted && !dependencies.cluster().serving()) {
            // Do not close the port while this node is not serving: it may be joining a cluster and not have received
            // the accounts yet.
            return;
        }
        if (!wanted) {
            monitor.succeeded();
        }
        if (endpoint != null) {
            endpoint.disconnectRevoked(callers);
        }
        if (wanted && endpoint == null) {
            open();
        } else if (!wanted && endpoint != null) {
            closePort();
            log.info("closed the SSH port: no account has SSH access");
        }
    }

    private void open() {
        try {
            List<InetAddress> addresses = ListenAddresses.of(
                            List.of(dependencies.config().listen().address()))
                    .addresses();
            CommandLineRunner lines = new CommandLineRunner(dependencies.commands(), dependencies.files());
            Prompt.Help help = new Prompt.Help(dependencies.commands().commands(), dependencies.values());
            SshShell.Dependencies shell =
                    new SshShell.Dependencies(dependencies.config().node().name(), lines, callers, help);
            SshAuthenticator logins = new SshAuthenticator(dependencies.mechanisms(), callers, dependencies.journal());
            endpoint = SshEndpoint.open(
                    addresses,
                    portState.port(),
                    new SshEndpoint.Dependencies(portState.key(), logins, dependencies.journal(), shell, threads));
            portState.setState(SshListenerStatus.OPEN);
            monitor.succeeded();
            log.info(
                    "listening for SSH on {} port {}; this node's key is {}",
                    dependencies.config().listen().address(),
                    portState.port(),
                    portState.key().fingerprint());
        } catch (IOException | ConsoleException unusable) {
            portState.setState("closed: " + unusable.getMessage() + "; set trestle.listen.ssh to a free port");
            log.warn("SSH is not available: port {} cannot be used: {}", portState.port(), unusable.getMessage());
            monitor.failed(unusable);
        }
    }

    private void closePort() {
        SshEndpoint present = endpoint;
        endpoint = null;
        portState.setState(SshListenerStatus.NO_ACCOUNTS);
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
        changes.forEach(ListenerRegistration::close);
        portExecutor.execute(this::closePort);
        portExecutor.shutdown();
        try {
            if (!portExecutor.awaitTermination(IDLE_SECONDS, TimeUnit.SECONDS)) {
                log.warn("ssh: timed out while closing the port");
            }
        } catch (InterruptedException failure) {
            Thread.currentThread().interrupt();
        }
        threads.shutdownNow();
    }
}
