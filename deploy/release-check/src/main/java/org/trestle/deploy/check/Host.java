package org.trestle.deploy.check;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** What the {@link Scheduler} needs of the machine. */
interface Host {
    /** What a job has reported since its start. */
    record Progress(boolean isFinished, List<String> failures, List<String> skips) {}

    /** A job that has started. */
    interface Execution {
        Progress poll() throws IOException;
    }

    int cores();

    Instant now();

    /** Returns whether a whole core has been idle for some seconds, during which no job has started. */
    boolean hasIdleCore();

    /** Returns whether the check is being interrupted. It waits briefly, because a signal can reach the tests first. */
    boolean confirmsInterruption() throws InterruptedException;

    /** @param fork selects the range of ports; it differs between the jobs that run nodes at the same time */
    Execution start(Job job, int fork, Path log) throws IOException;
}
