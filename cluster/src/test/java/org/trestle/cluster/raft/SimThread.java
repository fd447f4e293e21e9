package org.trestle.cluster.raft;

import java.time.Duration;

/** Stands in for the threads that close a log and write a snapshot. */
record SimThread(Runnable task, String name) {
    void start() {
        SimWorld.timers.after(Duration.ZERO, task);
    }
}
