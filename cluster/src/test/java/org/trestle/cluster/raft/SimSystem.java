package org.trestle.cluster.raft;

import org.jspecify.annotations.Nullable;

/** Replaces the system calls that Atomix makes, so that it uses simulated time. */
public final class SimSystem {
    private SimSystem() {}

    public static long currentTimeMillis() {
        return SimWorld.timers.now().toEpochMilli();
    }

    public static @Nullable String getProperty(String name, String otherwise) {
        return System.getProperty(name, otherwise);
    }

    public static @Nullable String getProperty(String name) {
        return System.getProperty(name);
    }
}
