package org.trestle.cluster.raft;

import java.time.Duration;
import org.trestle.cluster.log.ReplicatedLogFactory;

/** Provides the real engine with small segments to the tests of other packages. */
public final class SmallLogs {
    private SmallLogs() {}

    public static ReplicatedLogFactory engine() {
        return new AtomixLogFactory(new AtomixLogFactory.Options(
                64 << 10,
                24 << 10,
                Duration.ofSeconds(90),
                why -> {
                    throw new AssertionError("the node halted: " + why);
                },
                null,
                () -> new SystemLogDisk(nanos -> {})));
    }
}
