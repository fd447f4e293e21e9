package org.trestle.node;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.bridge.BridgeConfig;
import org.trestle.bridge.BridgeService;
import org.trestle.bridge.link.NodeListFile;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.SecretFileCheck;
import org.trestle.runtime.process.SystemdNotifier;

/** The entry point of {@code trestle bridge --config FILE}, which runs the packaged call bridge until it is stopped. */
public final class BridgeMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(BridgeMain.class);
    private static final String USAGE = """
            trestle bridge --config FILE
              --config FILE  the call bridge's configuration, as written by "trestle bridge init"
            """;

    private BridgeMain() {}

    public static void main(String[] arguments) {
        Programs.runAndExit(arguments, BridgeMain::run);
    }

    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        try {
            Path file = Programs.Arguments.of(arguments, USAGE).config();
            if (file == null) {
                err.print(USAGE);
                return 1;
            }
            Options options = ConfigFile.read(file);
            LimitOptions.install(options);
            Logs.set(NodeConfig.Log.read(options));
            BridgeService bridge = new BridgeService(
                    BridgeConfig.read(options), defaultData(file), NodeListFile.defaultDirectory(file));
            String warning = SecretFileCheck.warning(file);
            if (warning != null) {
                log.warn("{}", warning);
            }
            options.secretWarnings().forEach(each -> log.warn("{}", each));
            serve(bridge);
            return 0;
        } catch (ConfigurationException failure) {
            err.println("trestle: cannot start the call bridge: " + failure.getMessage());
            return SystemdNotifier.configurationExitCode();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    /**
     * Returns the default directory for generated files: systemd's runtime directory if there is one, and otherwise the
     * directory of the configuration file. Under systemd, the rest of the file system is read-only.
     */
    private static Path defaultData(Path config) {
        String runtime = System.getenv("RUNTIME_DIRECTORY");
        return runtime == null ? config.toAbsolutePath().resolveSibling(".").normalize() : Path.of(runtime);
    }

    private static void serve(BridgeService bridge) throws InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        Programs.onStop(() -> {
            bridge.close();
            log.info("stopped");
            stopped.countDown();
        });
        bridge.start().thenRunAsync(SystemdNotifier::ready, BoundedExecutors.create("systemd-notify", 1, 1));
        stopped.await();
    }
}
