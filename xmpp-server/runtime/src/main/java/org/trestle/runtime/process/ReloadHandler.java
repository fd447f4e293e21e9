package org.trestle.runtime.process;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.Options;

/**
 * Reads a program's configuration file again when it gets a reload. Each change takes effect, is refused, or is named as
 * waiting for a restart. Thread-safe.
 */
public final class ReloadHandler {
    private static final Logger log = LoggerFactory.getLogger(ReloadHandler.class);

    /** A program that accepts a reload. */
    public enum Program {
        NODE("node", "run \"trestle node restart\""),
        RELAY("relay", "restart the relay (systemctl restart trestle-turn), which ends its allocations"),
        EDGE("edge", "drain the edge, and restart it (systemctl restart trestle-edge)"),
        CONNECTOR(
                "connector",
                "restart the connector (systemctl restart trestle-connector) when no call is in progress (see \"xmpp callbridge status\" on a node)");

        private final String noun;
        private final String howToRestart;

        Program(String noun, String howToRestart) {
            this.noun = noun;
            this.howToRestart = howToRestart;
        }
    }

    /** Validates all options, and then applies those that need no restart. */
    @FunctionalInterface
    public interface Action {
        /** Changes nothing if it throws. */
        void apply(Options options) throws ConfigurationException;
    }

    /**
     * What the reloads have left undone.
     *
     * @param pending the options that wait for a restart
     * @param failure why the last reload was refused, or null
     */
    public record State(List<String> pending, @Nullable String failure) {
        public static final State UP_TO_DATE = new State(List.of(), null);
    }

    private final Object lock = new Object();
    private final Program program;
    private final Path file;
    private final Options started;
    private final Predicate<String> needsRestart;
    private final Action action;
    private final @Nullable ReloadStateFile stateFile;
    private volatile State state = State.UP_TO_DATE;

    /**
     * Creates the handler of a program that has started.
     *
     * @param needsRestart selects the options that {@code action} does not apply
     */
    public ReloadHandler(Program program, Path file, Options started, Predicate<String> needsRestart, Action action) {
        this.program = program;
        this.file = file;
        this.started = started;
        this.needsRestart = needsRestart;
        this.action = action;
        // The doctor asks a node itself.
        stateFile = program == Program.NODE ? null : ReloadStateFile.of(file);
        if (stateFile != null) {
            stateFile.delete();
        }
    }

    public State state() {
        return state;
    }

    /** Describes what the reloads have left undone. It is empty if nothing is. */
    public String warning() {
        State now = state;
        if (now.failure() != null) {
            return "the reload has failed, so the previous configuration of the " + program.noun + " stays in use: "
                    + now.failure();
        }
        return now.pending().isEmpty()
                ? ""
                : "a restart of the " + program.noun
                        + " is pending, because a reload cannot apply these changed options: "
                        + String.join(", ", now.pending());
    }

    /** Blocks. */
    public void reload() {
        synchronized (lock) {
            try {
                Options options = ConfigFile.read(file).withChosenPortsOf(started);
                LimitOptions.check(options);
                action.apply(options);
                state = new State(
                        started.changedIn(options).stream().filter(needsRestart).toList(), null);
            } catch (ConfigurationException invalid) {
                state = new State(state.pending(), String.valueOf(invalid.getMessage()));
            }
            report();
        }
    }

    private void report() {
        String warning = warning();
        if (warning.isEmpty()) {
            if (stateFile != null) {
                stateFile.delete();
            }
            log.info("reloaded {}; no change waits for a restart", file);
            return;
        }
        String remedy = state.failure() == null ? program.howToRestart : "correct the file, and reload again";
        if (stateFile != null) {
            stateFile.write(warning, remedy);
        }
        log.warn("{}; {}", warning, remedy);
    }
}
