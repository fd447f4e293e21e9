package org.trestle.cluster.node;

import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;

/** Logs once when the replicated state is nearly full, and again when it has room. Single-threaded. */
final class StateNearlyFullLogger {
    private static final Logger LOG = LoggerFactory.getLogger(StateNearlyFullLogger.class);

    private final Supplier<ReplicatedStateMemoryUsage> state;
    private boolean raised;

    StateNearlyFullLogger(Supplier<ReplicatedStateMemoryUsage> state) {
        this.state = state;
    }

    /**
     * Logs a message if the replicated state has become nearly full or has room again. Call it after every applied
     * batch.
     */
    void check() {
        ReplicatedStateMemoryUsage use = state.get();
        if (use.alarm() == raised) {
            return;
        }
        raised = use.alarm();
        if (raised) {
            LOG.warn(
                    "the replicated state is nearly full: {}. Once it is full, changes that add data are "
                            + "refused; give all nodes more memory (TRESTLE_JAVA_OPTS=-Xmx...) or remove what is "
                            + "not needed",
                    use.summary());
        } else {
            LOG.info("there is room in the replicated state again: {}", use.summary());
        }
    }
}
