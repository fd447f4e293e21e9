package org.trestle.node;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.certificates.CertificateReloader;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.time.Timers;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.net.http.HttpRoute;
import org.trestle.operations.cluster.ReadinessMonitor;
import org.trestle.operations.cluster.StartupWait;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFileResolvingTerminal;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.ConsoleServer;

/** A complete node. It builds and wires its parts in order, and stops them in reverse order. */
final class Node implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Node.class);

    /**
     * The commands that are built at the start, because they must not be slow when a node or a site fails or drains. The cache
     * of {@code trestle prepare} then has them too. Each one brings its group, such as the other commands of a drain.
     */
    private static final List<String> PRELOADED_COMMANDS = List.of("node drain", "site drain", "xmpp cluster status");

    private final ReverseOrderCloser started = new ReverseOrderCloser();
    private final StartupWait startup = new StartupWait();
    private final NodeOptions options;
    private final NodeConfig config;

    private CommandDispatcher commands = new CommandDispatcher(List.of());
    private List<HttpRoute> routes = List.of();
    private @Nullable Accounts accounts;
    private @Nullable ClusterNode cluster;
    private volatile Runnable renewal = () -> {};

    private Node(NodeOptions options) {
        this.options = options;
        this.config = options.node();
    }

    /** Starts a node. On failure, everything that had already started is stopped. */
    static Node start(NodeOptions options) throws StartException {
        return start(options, UnaryOperator.identity());
    }

    /** @param timers wraps the timers of everything but the cluster itself, so that a test can run periodic tasks early */
    static Node start(NodeOptions options, UnaryOperator<Timers> timers) throws StartException {
        Node node = new Node(options);
        try {
            if (options.cluster().placement().witness()) {
                node.commands = WitnessWiring.start(options, node.started, node.startup, task -> node.renewal = task);
            } else {
                node.build(timers);
            }
            return node;
        } catch (StartException failed) {
            node.close();
            throw failed;
        } catch (IOException | PkiException | ConfigurationException | ConsoleException unusable) {
            node.close();
            throw new StartException(String.valueOf(unusable.getMessage()), unusable);
        }
    }

    StartupWait startup() {
        return startup;
    }

    /** Returns the commands of this node. */
    CommandDispatcher commands() {
        return commands;
    }

    /** Returns the routes of this node's HTTPS server. */
    List<HttpRoute> routes() {
        return routes;
    }

    /** Returns this node's membership of its cluster. */
    ClusterNode cluster() {
        return Objects.requireNonNull(cluster);
    }

    /** Returns the XMPP accounts of this node. */
    Accounts accounts() {
        return Objects.requireNonNull(accounts);
    }

    /** Reloads the certificates, in case they have been renewed, and names the changed options. Thread-safe. */
    void renew() {
        renewal.run();
    }

    private void build(UnaryOperator<Timers> timers)
            throws StartException, IOException, PkiException, ConfigurationException, ConsoleException {
        OutboundHttpOptions.read(options.source()).install();
        NodeCore core = new NodeCore(options, started, timers);
        options.source().chosenPorts().save(config.data());
        NodeRuntime runtime = core.runtime;
        NodeAuthentication access = core.access;
        XmppAndTurnWiring services = core.services;
        List<Subsystem> subsystems = core.installCapabilities();
        CommandCatalog all = core.context.hooks().commands();
        commands = new CommandDispatcher(
                options.isDevelopment() ? all.map(new DevRestrictions(services.service, config)::applyTo) : all);
        for (String words : PRELOADED_COMMANDS) {
            Objects.requireNonNull(commands.find(List.of(words.split(" "))), words);
        }
        routes = core.remote.routes();
        accounts = access.accounts;
        cluster = runtime.cluster;
        subsystems.forEach(each -> started.add(each.name(), each));
        ReadinessMonitor readiness = new ReadinessMonitor(
                config,
                runtime.cluster,
                access.clusterKey,
                runtime.settings,
                services.changes,
                startup,
                runtime.timers,
                runtime.metrics);
        started.add(readiness.name(), readiness);
        started.add("changes", services.changes);
        CertificateReloader certificates = new CertificateReloader(
                List.of(options.node().tls(), options.turn().tls()),
                services.changes,
                () -> {
                    services.turn.renew();
                    services.domainFiles.renew(services.changes.current());
                    services.xmpp.renew();
                },
                runtime.timers,
                runtime.metrics);
        started.add("certificate reloading", certificates);
        Runnable reloadOptions = options.reloadTask(core.optionsCheck);
        renewal = () -> {
            certificates.reloadNow();
            services.acme.now();
            reloadOptions.run();
        };
        for (Subsystem subsystem : subsystems) {
            subsystem.start();
        }
        certificates.start();
        services.acme.begin();
        ConsoleServer console = ConsoleServer.open(
                config.data(),
                config.console(),
                (typed, terminal) -> commands.run(typed, new PkiFileResolvingTerminal(terminal, runtime.files)));
        started.add("console", console);
        log.info("node {} runs with its data in {}", config.node().name(), config.data());
        readiness.start(); // Report readiness last, because a script may run a command as soon as it sees READY.
    }

    @Override
    public void close() {
        started.close();
    }
}
