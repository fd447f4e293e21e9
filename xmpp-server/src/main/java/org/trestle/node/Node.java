package org.trestle.node;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.cluster.Readiness;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Capability;
import org.trestle.node.pki.KeptFiles;
import org.trestle.node.pki.PkiException;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.ConsoleServer;

/** A complete node. It builds and wires its parts in order, and stops them in reverse order. */
final class Node implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Node.class);

    private final Started started = new Started();
    private final NodeOptions options;
    private final NodeConfig config;

    private volatile Runnable renewal = () -> {};

    private Node(NodeOptions options) {
        this.options = options;
        this.config = options.node();
    }

    /** Starts a node. On failure, everything that had already started is stopped. */
    static Node start(NodeOptions options) throws StartException {
        Node node = new Node(options);
        try {
            node.build();
            return node;
        } catch (StartException failed) {
            node.close();
            throw failed;
        } catch (IOException | PkiException | ConsoleException unusable) {
            node.close();
            throw new StartException(String.valueOf(unusable.getMessage()), unusable);
        }
    }

    /** Reloads the certificates, in case they have been renewed. Thread-safe. */
    void renew() {
        renewal.run();
    }

    private void build() throws StartException, IOException, PkiException, ConsoleException {
        Footing footing = new Footing(options, started);
        NodeAccess access = new NodeAccess(options, footing, started);
        NodeServices services = new NodeServices(options, footing, access, started);
        Oversight oversight = new Oversight(options, footing, access, services, started);
        Administration administration = new Administration(options, footing, access, services, oversight);
        administration.capabilities.forEach(each -> started.add(each.name(), each));
        Readiness readiness = new Readiness(
                config,
                footing.cluster,
                access.clusterKey,
                footing.settings,
                services.changes,
                footing.timers,
                footing.metrics);
        started.add(readiness.name(), readiness);
        started.add("changes", services.changes);
        Renewal certificates = new Renewal(
                options,
                services.changes,
                () -> {
                    services.turn.renew();
                    services.domainFiles.renew(services.changes.now());
                    services.xmpp.renew();
                },
                footing.metrics);
        started.add("certificate reloading", certificates);
        renewal = () -> {
            certificates.now();
            services.acme.now();
        };
        for (Capability capability : administration.capabilities) {
            capability.begin();
        }
        certificates.begin();
        services.acme.begin();
        ConsoleServer console = ConsoleServer.open(
                config.data(),
                config.console(),
                (typed, terminal) -> administration.commands.run(typed, new KeptFiles(terminal, footing.files)));
        started.add("console", console);
        log.info("node {} runs with its data in {}", config.node().name(), config.data());
        readiness.begin(); // last, because a script that sees READY may run a command immediately
    }

    @Override
    public void close() {
        started.close();
    }
}
