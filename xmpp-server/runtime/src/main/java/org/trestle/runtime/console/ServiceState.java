package org.trestle.runtime.console;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Whether one enabled service of a node works.
 *
 * @param name identifies the service across restarts and releases, and is shown to the operator
 * @param failure why the service does not work, or null if it does
 */
public record ServiceState(String name, @Nullable String failure) {
    /** The failure of a service whose start is still to come. */
    public static final String NOT_STARTED = "it has not started yet";

    /** Tests a service, and returns why it does not work, or null. May block. */
    @FunctionalInterface
    public interface Probe {
        @Nullable
        String failure() throws ConsoleException;
    }

    /** Returns the state of a service that works if there are no problems. */
    public static ServiceState of(String name, List<String> problems) {
        return new ServiceState(name, problems.isEmpty() ? null : problems.get(0));
    }

    /** Runs a probe. A service that cannot be tested does not count as working. */
    public static ServiceState probe(String name, Probe probe) {
        try {
            return new ServiceState(name, probe.failure());
        } catch (ConsoleException failed) {
            return new ServiceState(name, String.valueOf(failed.getMessage()));
        }
    }

    public boolean works() {
        return failure == null;
    }
}
