package org.trestle.runtime.process;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.log.LogOutputs;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.logs.Logs;

/** The parts that all entry points share: arguments, standard streams and the exit code. */
public final class Programs {
    private static final Logger log = LoggerFactory.getLogger(Programs.class);

    private Programs() {}

    /** The parsed command line. */
    public record Arguments(@Nullable Path config, @Nullable Path data) {

        /** Parses the options; {@code usage} is appended to error messages. */
        public static Arguments of(List<String> words, String usage) throws ConfigurationException {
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

    /** A program that serves until it is stopped. */
    @FunctionalInterface
    public interface Service {
        /**
         * Returns the exit code.
         *
         * @param err receives the reason for a failure, which is printed after this method has returned
         */
        int run(List<String> arguments, PrintStream out, PrintStream err);
    }

    /** Runs a service and ends the process. Neither its log nor its exit depends on the readers of its output. */
    public static void runAndExit(String[] words, Service service) {
        OpenLibraries.keep();
        Logs.queueOutput();
        InstalledSoftware.watch();
        onStop(() -> {}); // A signal can arrive before the service has registered its own task.
        ByteArrayOutputStream reason = new ByteArrayOutputStream();
        int exitCode = runOrFail(() -> service.run(
                List.of(words), utf8(FileDescriptor.out), new PrintStream(reason, true, StandardCharsets.UTF_8)));
        if (reason.size() > 0) {
            LogOutputs.flush(); // The reason must be the last line.
            CompletableFuture.runAsync(
                            () -> utf8(FileDescriptor.err).writeBytes(reason.toByteArray()),
                            BoundedExecutors.create("exit-message", 1, 1))
                    .completeOnTimeout(null, LogOutputs.FLUSH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
        System.exit(exitCode);
    }

    /** Runs a task when the process ends, and then flushes the log. Shutdown hooks run concurrently, so each one must flush. */
    public static void onStop(Runnable task) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            try {
                                task.run();
                            } catch (RuntimeException | Error internalError) {
                                log.error("the graceful shutdown failed because of an internal error", internalError);
                            }
                            LogOutputs.flush();
                        },
                        "stop"));
    }

    /**
     * Runs the program and returns its exit code, or 1 after an unexpected exception. The exception is caught so that
     * the caller can exit; the other threads would otherwise keep a broken process alive.
     */
    public static int runOrFail(IntSupplier program) {
        try {
            return program.getAsInt();
        } catch (RuntimeException | Error internalError) {
            log.error("exiting because of an internal error", internalError);
            return 1;
        }
    }

    public static PrintStream utf8(FileDescriptor stream) {
        return new PrintStream(new FileOutputStream(stream), true, StandardCharsets.UTF_8);
    }

    /** Converts a file name to a path that the node and its libraries can open. */
    public static Path path(String name) throws ConfigurationException {
        try {
            return Path.of(name);
        } catch (InvalidPathException lost) {
            throw new ConfigurationException(
                    name + ": Java cannot represent this file name because its locale is not UTF-8; start it "
                            + "with LC_ALL=C.UTF-8, as bin/trestle does");
        }
    }
}
