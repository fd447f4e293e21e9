package org.trestle.node;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node has started so far. */
final class Started implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Started.class);

    private final Deque<Step> steps = new ArrayDeque<>();

    private record Step(String name, AutoCloseable stop) {}

    void add(String name, AutoCloseable stop) {
        steps.push(new Step(name, stop));
    }

    /** Stops everything, the last started first; what fails to stop is logged and left. */
    @Override
    public void close() {
        while (!steps.isEmpty()) {
            Step step = steps.pop();
            try {
                step.stop().close();
            } catch (Exception failed) {
                // The last resort of stopping: the other parts still have to stop.
                log.warn("{} did not stop in good order: {}", step.name(), failed.toString());
            }
        }
    }
}
