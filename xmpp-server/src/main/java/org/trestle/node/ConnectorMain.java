package org.trestle.node;

import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.connector.ConnectorConfig;
import org.trestle.bridge.connector.ConnectorService;
import org.trestle.bridge.link.NodeListFile;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.process.InstalledSoftware;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.ReloadHandler;
import org.trestle.runtime.process.SecretFileCheck;
import org.trestle.runtime.process.SighupHandler;
import org.trestle.runtime.process.SystemdNotifier;
import org.trestle.runtime.shell.BuildInfo;

/** The entry point of {@code trestle connector --config FILE}, which runs the connector until it is stopped. */
public final class ConnectorMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(ConnectorMain.class);
    private static final String USAGE = """
            trestle connector --config FILE [--check]
              --config FILE  the connector's configuration, as written by "trestle connector init"; SIGHUP reloads it
              --check        only checks the options in the file
            """;

    private static final Duration UPGRADE_CHECK_INTERVAL = Duration.ofSeconds(5);

    private final Object lock = new Object();
    private final ConnectorService connector;
    private final ReloadHandler reloads;
    private @Nullable String pendingUpdate;

    private ConnectorMain(Path file, Options options, ConnectorService connector) {
        this.connector = connector;
        reloads = new ReloadHandler(
                ReloadHandler.Program.CONNECTOR, file, options, ConnectorConfig::needsRestart, this::apply);
    }

    public static void main(String[] arguments) {
        Programs.runAndExit(arguments, ConnectorMain::run);
    }

    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        boolean checkOnly = arguments.contains("--check");
        try {
            Path file = Programs.Arguments.of(
                            arguments.stream()
                                    .filter(word -> !word.equals("--check"))
                                    .toList(),
                            USAGE)
                    .config();
            if (file == null) {
                err.print(USAGE);
                return 1;
            }
            Options options = ConfigFile.read(file);
            LimitOptions.install(options);
            NodeConfig.Log logging = NodeConfig.Log.read(options);
            ConnectorConfig config = ConnectorConfig.read(options);
            options.secretWarnings().forEach(each -> log.warn("{}", each));
            if (checkOnly) {
                out.println("the options in " + file + " are valid");
                return 0;
            }
            Logs.set(logging);
            ConnectorService connector = new ConnectorService(config, NodeListFile.defaultDirectory(file));
            String warning = SecretFileCheck.warning(file);
            if (warning != null) {
                log.warn("{}", warning);
            }
            new ConnectorMain(file, options, connector).serve();
            return 0;
        } catch (ConfigurationException failure) {
            err.println("trestle: " + (checkOnly ? "" : "cannot start the connector: ") + failure.getMessage());
            return SystemdNotifier.configurationExitCode();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private void serve() throws ConfigurationException, InterruptedException {
        SighupHandler.install(this::reload);
        connector.start();
        CountDownLatch stopped = new CountDownLatch(1);
        Programs.onStop(() -> {
            connector.close();
            log.info("stopped");
            stopped.countDown();
        });
        SystemdNotifier.ready();
        while (!stopped.await(UPGRADE_CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
            checkForUpgrade();
        }
    }

    private void reload() {
        synchronized (lock) {
            reloads.reload();
            reportStatus();
        }
    }

    private void apply(Options options) throws ConfigurationException {
        NodeConfig.Log logging = NodeConfig.Log.read(options);
        connector.reload(ConnectorConfig.read(options));
        Logs.set(logging);
        options.secretWarnings().forEach(each -> log.warn("{}", each));
    }

    private void checkForUpgrade() {
        synchronized (lock) {
            String found = InstalledSoftware.pendingUpdate();
            if (!Objects.equals(found, pendingUpdate)) {
                pendingUpdate = found;
                reportStatus();
            }
        }
    }

    private String versionStatus() {
        return pendingUpdate == null
                ? BuildInfo.CURRENT.text() + " is running"
                : "restart pending: " + pendingUpdate
                        + "; run \"systemctl restart trestle-connector\" when no call is in progress (see \"xmpp callbridge status\" on a node)";
    }

    private void reportStatus() {
        List<String> pending = reloads.state().pending();
        boolean reloadFailed = reloads.state().failure() != null;
        connector.report(pendingUpdate != null || !pending.isEmpty(), reloadFailed);
        SystemdNotifier.status((reloadFailed ? "the last reload has failed, see the log; " : "")
                + (pending.isEmpty() ? "" : "restart pending for " + String.join(", ", pending) + "; ")
                + versionStatus());
    }
}
