package org.trestle.runtime.process;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of a node that have started, so that they can be stopped in reverse order. */
public final class ReverseOrderCloser implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ReverseOrderCloser.class);

    private final Deque<Step> steps = new ArrayDeque<>();

    private record Step(String name, AutoCloseable stop) {}

    public void add(String name, AutoCloseable stop) {
        steps.push(new Step(name, stop));
    }

    /** Stops all parts in reverse order. A failure is logged and does not prevent the others from stopping. */
    @Override
    public void close() {
        while (!steps.isEmpty()) {
            Step step = steps.pop();
            try {
                step.stop().close();
            } catch (Exception failed) {
                // Catch everything, because the other parts still have to stop.
                log.warn("{} did not stop gracefully: {}", step.name(), failed.toString());
            }
        }
    }
}
