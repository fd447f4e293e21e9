package org.trestle.node;

import java.io.FileDescriptor;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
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
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.SecretFileCheck;
import org.trestle.runtime.process.SystemdNotifier;

/** The entry point of {@code trestle connector --config FILE}, which runs the connector until it is stopped. */
public final class ConnectorMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(ConnectorMain.class);
    private static final String USAGE = """
            trestle connector --config FILE
              --config FILE  the connector's configuration, as written by "trestle connector init"
            """;

    private ConnectorMain() {}

    public static void main(String[] arguments) {
        System.exit(Programs.runOrFail(() -> run(
                Programs.decodeArguments(arguments),
                Programs.utf8(FileDescriptor.out),
                Programs.utf8(FileDescriptor.err))));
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
            ConnectorService connector =
                    new ConnectorService(ConnectorConfig.read(options), NodeListFile.defaultDirectory(file));
            String warning = SecretFileCheck.warning(file);
            if (warning != null) {
                log.warn("{}", warning);
            }
            serve(connector);
            return 0;
        } catch (ConfigurationException failure) {
            err.println("trestle: cannot start the connector: " + failure.getMessage());
            return SystemdNotifier.configurationExitCode();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private static void serve(ConnectorService connector) throws ConfigurationException, InterruptedException {
        connector.start();
        CountDownLatch stopped = new CountDownLatch(1);
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            connector.close();
                            log.info("stopped");
                            stopped.countDown();
                        },
                        "stop"));
        SystemdNotifier.ready();
        stopped.await();
    }
}
