package org.trestle.node;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.HostTrustStore;
import org.trestle.net.ServerTls;
import org.trestle.operations.cluster.StartupWait;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.process.DataDirectoryAccess;
import org.trestle.runtime.process.DataDirectoryOwnership;
import org.trestle.runtime.process.InstallationEnvironment;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.SighupHandler;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.process.SystemdNotifier;
import org.trestle.runtime.shell.DataDirectoryLocator;

/** The entry point of {@code trestle run}, which runs one node until it is stopped. */
public final class Main {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(Main.class);
    private static final String USAGE = """
            trestle run [--config FILE] [--node DIR]
              --config FILE  the node's configuration; without one, the defaults of reference.conf apply
              --node DIR     the data directory; default: from the configuration, $TRESTLE_NODE, /var/lib/trestle
            """;

    private Main() {}

    public static void main(String[] words) {
        Programs.runAndExit(words, Main::run);
    }

    static int run(List<String> words, PrintStream out, PrintStream err) {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        NodeOptions config;
        Programs.Arguments arguments;
        try {
            arguments = Programs.Arguments.of(words, USAGE);
            config = NodeOptions.load(arguments.config(), arguments.data());
        } catch (ConfigurationException failure) {
            err.println("trestle: " + failure.getMessage());
            return SystemdNotifier.configurationExitCode();
        }
        try {
            InstallationEnvironment installation = InstallationEnvironment.current();
            DataDirectoryOwnership.requireOwner(
                    config.node().data(),
                    System.getProperty("user.name"),
                    installation,
                    installation.runCommand(arguments.config(), arguments.data()));
        } catch (StartException wrongUser) {
            err.println("trestle: cannot start the node: " + wrongUser.getMessage());
            return SystemdNotifier.configurationExitCode();
        }
        Logs.set(config.node().log());
        HostTrustStore.install();
        if (config.node().tlsProvider() == ServerTls.Provider.JDK) {
            System.setProperty(
                    "io.netty.handler.ssl.noOpenSsl",
                    "true"); // Disable OpenSSL globally, so that connections between nodes also use the JDK's TLS.
        }
        return run(config, err);
    }

    private static int run(NodeOptions config, PrintStream err) {
        CountDownLatch stopped = new CountDownLatch(1);
        AtomicReference<@Nullable Node> running = new AtomicReference<>();
        SighupHandler.install(() -> {
            Node node = running.get();
            if (node != null) {
                node.renew();
            }
        });
        Path data = config.node().data();
        String inaccessible = DataDirectoryAccess.problem(data, System.getenv());
        if (inaccessible != null) {
            err.println("trestle: cannot start the node: " + inaccessible);
            return 1;
        }
        DataDirectoryAccess.problems(data, System.getenv()).forEach(log::warn);
        try {
            DataDirectoryLocator.publish(data);
        } catch (IOException failure) {
            log.warn("commands need --node {}, because the node cannot record it: {}", data, failure.toString());
        }
        try {
            Node node = Node.start(config);
            running.set(node);
            Programs.onStop(() -> stop(node, stopped));
            reportStart(node.startup());
            stopped.await();
            return 0;
        } catch (StartException failed) {
            err.println("trestle: cannot start the node: "
                    + DataDirectoryOwnership.explain(failed, data, System.getProperty("user.name")));
            return 1;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    /** Notifies systemd when the start has finished. Blocks until the node serves. */
    private static void reportStart(StartupWait startup) {
        boolean serves = startup.ended().join();
        SystemdNotifier.ready();
        if (!serves) {
            SystemdNotifier.status("not serving yet; run \"xmpp cluster status\" for the reason");
            startup.serving().join();
            SystemdNotifier.status("");
        }
    }

    private static void stop(Node node, CountDownLatch stopped) {
        log.info("stopping");
        node.close();
        log.info("stopped");
        stopped.countDown();
    }
}
