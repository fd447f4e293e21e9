package org.trestle.cluster.raft;

import org.trestle.base.log.LogOutputs;

/** Stops the process immediately, because continuing would endanger acknowledged data. The caller logs the reason. */
@FunctionalInterface
interface ProcessHalter {

    /** Stops the process without running shutdown hooks. Only test doubles return. */
    void halt(String reason);

    /** The production implementation. The exit code tells a supervisor that the stop was deliberate. */
    ProcessHalter PROCESS = reason -> {
        try {
            LogOutputs.flush();
        } finally {
            Runtime.getRuntime().halt(3);
        }
    };
}
