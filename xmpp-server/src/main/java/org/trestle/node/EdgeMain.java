package org.trestle.node;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.edge.EdgeInitializer;
import org.trestle.edge.EdgeOptions;
import org.trestle.edge.EdgeProxyServer;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.FileChangeDetector;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.process.DataDirectoryLock;
import org.trestle.runtime.process.NativeLibraryDirectory;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.ReloadHandler;
import org.trestle.runtime.process.SighupHandler;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.process.SystemdNotifier;
import org.trestle.runtime.shell.ConsoleException;

/** The entry point of {@code trestle edge}, which runs an edge, and of {@code trestle edge init}, which prepares its enrollment. */
public final class EdgeMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    static final String USAGE = """
            trestle edge run [--config FILE]
              runs an edge on this host until it is stopped

            trestle edge init [--config FILE] [--inner ADDRESS] [--outer ADDRESS] [--public-address ADDRESS]
                              [--turn-name NAME] [--data DIR] [--reset]
              creates the edge's key, and prints the command that enrolls the edge on a node

              --config FILE             the edge's configuration; default: /etc/trestle/edge.conf
              --reset                   ends the enrollment with the current cluster
            If FILE does not exist, init creates it from these options:
              --inner ADDRESS           the address of this host to which the nodes connect; default: all addresses
              --outer ADDRESS           the address of this host to which outside clients connect; default: all addresses
              --public-address ADDRESS  the address that a static NAT maps to the outer address, or its DNS name
              --turn-name NAME          the host name of this edge for TURN over TLS
              --data DIR                the directory for the edge's key; default: /var/lib/trestle-edge

            The commands for enrolled edges run on a node; see "trestle help edge" there.
            """;

    private static final Logger log = LoggerFactory.getLogger(EdgeMain.class);
    private static final String CONFIG = "--config";
    private static final String RESET = "--reset";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The number of file polls between two checks of the certificate's validity. The periodic check is needed because a
     * certificate can expire without any change to its files.
     */
    private static final int POLLS_PER_CERTIFICATE_CHECK = 3600;

    private EdgeMain() {}

    public static void main(String[] words) {
        Programs.runAndExit(words, EdgeMain::run);
    }

    static int run(List<String> words, PrintStream out, PrintStream err) {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        String subcommand = words.isEmpty() ? "" : words.get(0);
        boolean init = subcommand.equals("init");
        try {
            Map<String, String> options =
                    options(init || subcommand.equals("run") ? words.subList(1, words.size()) : words, init);
            Path file = Programs.path(Objects.requireNonNullElse(options.remove(CONFIG), "/etc/trestle/edge.conf"));
            if (init) {
                boolean reset = options.remove(RESET) != null;
                out.print(EdgeInitializer.initialize(file, options, reset));
            } else {
                serve(EdgeOptions.load(file), file);
            }
            return 0;
        } catch (ConfigurationException | ConsoleException | PkiException | StartException | IOException failed) {
            err.println("trestle: cannot " + (init ? "initialize" : "start") + " the edge: " + failed.getMessage());
            return failed instanceof ConfigurationException ? SystemdNotifier.configurationExitCode() : 1;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private static Map<String, String> options(List<String> words, boolean init) throws ConfigurationException {
        Map<String, String> options = new LinkedHashMap<>();
        for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
            String[] parts = rest.next().split("=", 2);
            String name = parts[0];
            if (init && name.equals(RESET) && parts.length == 1) {
                options.put(RESET, "");
            } else if (!name.equals(CONFIG) && !(init && EdgeInitializer.OPTIONS.containsKey(name))) {
                throw new ConfigurationException("unknown option " + name + "\n" + USAGE);
            } else if (parts.length == 1 && !rest.hasNext()) {
                throw new ConfigurationException(name + " needs a value\n" + USAGE);
            } else {
                options.put(name, parts.length == 2 ? parts[1] : rest.next());
            }
        }
        return options;
    }

    private static void serve(EdgeOptions options, Path file)
            throws ConsoleException, PkiException, StartException, IOException, InterruptedException {
        Logs.set(options.node().log());
        CountDownLatch stopping = new CountDownLatch(1);
        CountDownLatch stopped = new CountDownLatch(1);
        AtomicBoolean reload = new AtomicBoolean();
        SighupHandler.install(() -> reload.set(true));
        try (DataDirectoryLock directory =
                DataDirectoryLock.acquire(options.edge().data())) {
            NativeLibraryDirectory.choose(directory.path());
            try (EdgeProxyServer edge =
                    EdgeProxyServer.start(options.edge(), options.turn(), CertificateValidator.of(options.node()))) {
                options.source().chosenPorts().save(directory.path());
                Programs.onStop(() -> stop(stopping, stopped));
                ReloadHandler reloads = new ReloadHandler(
                        ReloadHandler.Program.EDGE, file, options.source(), name -> true, EdgeOptions::read);
                SystemdNotifier.ready();
                FileChangeDetector files =
                        new FileChangeDetector(() -> options.turn().tls().files());
                for (long polls = 1; !stopping.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS); polls++) {
                    edge.checkEnrollment();
                    boolean reloading = reload.getAndSet(false);
                    if (reloading) {
                        reloads.reload();
                        edge.reportReload(reloads.warning());
                    }
                    if (files.changed() || reloading || polls % POLLS_PER_CERTIFICATE_CHECK == 0) {
                        edge.reloadCertificate();
                    }
                }
            }
            log.info("stopped");
        } finally {
            stopped.countDown();
        }
    }

    private static void stop(CountDownLatch stopping, CountDownLatch stopped) {
        stopping.countDown();
        try {
            if (!stopped.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                log.warn("the edge did not stop in time");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
