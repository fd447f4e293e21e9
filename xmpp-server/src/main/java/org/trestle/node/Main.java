package org.trestle.node;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ServerTls;
import org.trestle.node.config.ConfigurationException;
import org.trestle.node.logs.Logs;
import org.trestle.node.shell.Utf8Input;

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

    /** The parsed command line. */
    record Arguments(@Nullable Path config, @Nullable Path data) {

        /** Parses the options; {@code usage} is appended to error messages. */
        static Arguments of(List<String> words, String usage) throws ConfigurationException {
            Path config = null;
            Path data = null;
            for (int i = 0; i < words.size(); i++) {
                String word = words.get(i);
                int equals = word.startsWith("--") ? word.indexOf('=') : -1;
                String name = equals < 0 ? word : word.substring(0, equals);
                if (!name.equals("--config") && !name.equals("--node")) {
                    throw new ConfigurationException("unknown option " + word + "\n" + usage);
                }
                if (equals < 0 && ++i == words.size()) {
                    throw new ConfigurationException(name + " needs a value\n" + usage);
                }
                Path value = path(equals < 0 ? words.get(i) : word.substring(equals + 1));
                config = name.equals("--config") ? value : config;
                data = name.equals("--node") ? value : data;
            }
            String environment = System.getenv("TRESTLE_NODE");
            if (data == null && config == null && environment != null && !environment.isEmpty()) {
                data = path(environment);
            }
            return new Arguments(config, data);
        }
    }

    public static void main(String[] words) {
        System.exit(runOrFail(() -> run(decodeArguments(words), utf8(FileDescriptor.out), utf8(FileDescriptor.err))));
    }

    /**
     * Runs the program and returns its exit code, or 1 after an unexpected exception. The exception is caught so that
     * the caller can exit; the other threads would otherwise keep a broken process alive.
     */
    static int runOrFail(IntSupplier program) {
        try {
            return program.getAsInt();
        } catch (RuntimeException | Error internalError) {
            log.error("exiting because of an internal error", internalError);
            return 1;
        }
    }

    /** Returns the command-line arguments, decoded independently of the locale. */
    static List<String> decodeArguments(String[] words) {
        try {
            return Utf8Input.words(words);
        } catch (IOException exception) {
            return List.of(words);
        }
    }

    static PrintStream utf8(FileDescriptor stream) {
        return new PrintStream(new FileOutputStream(stream), true, StandardCharsets.UTF_8);
    }

    /** Converts a file name to a path that the node and its libraries can open. */
    static Path path(String name) throws ConfigurationException {
        try {
            return Path.of(name);
        } catch (InvalidPathException lost) {
            throw new ConfigurationException(
                    name + ": Java cannot represent this file name because its locale is not UTF-8; start it "
                            + "with LC_ALL=C.UTF-8, as bin/trestle does");
        }
    }

    static int run(List<String> words, PrintStream out, PrintStream err) {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        NodeOptions config;
        Arguments arguments;
        try {
            arguments = Arguments.of(words, USAGE);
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
        try {
            Node node = Node.start(config);
            running.set(node);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node, stopped), "stop"));
            SystemdNotifier.ready();
            stopped.await();
            return 0;
        } catch (StartException failed) {
            err.println("trestle: cannot start the node: "
                    + DataDirectoryOwnership.explain(failed, config.node().data(), System.getProperty("user.name")));
            return 1;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private static void stop(Node node, CountDownLatch stopped) {
        log.info("stopping");
        node.close();
        log.info("stopped");
        stopped.countDown();
    }
}
