package org.trestle.cluster.raft;

import java.util.Map;
import org.trestle.testing.RenamingClassLoader;

/**
 * Loads Atomix and the engine a second time, with a clock, threads and randomness that the test controls. Atomix
 * creates its own threads and reads the system clock, so those class names are replaced in its bytecode while it is
 * loaded.
 */
final class SimulatedTime extends RenamingClassLoader {
    private static final String OURS = "org/trestle/cluster/raft/";
    private static final Map<String, String> ATOMIX = Map.of(
            "java/lang/System", OURS + "SimSystem",
            "java/util/Random", OURS + "SimRandom",
            "io/atomix/utils/concurrent/SingleThreadContext", OURS + "SimContext");
    private static final Map<String, String> THREADS = Map.of("java/lang/Thread", OURS + "SimThread");

    SimulatedTime() {
        super(
                name -> name.startsWith("io.atomix.") || name.startsWith("org.trestle.cluster."),
                SimulatedTime::replacements);
    }

    static Map<String, String> replacements(String className) {
        if (className.endsWith(".DefaultRaftMember")) {
            return Map.of("java/util/Objects", OURS + "SimObjects");
        }
        if (className.startsWith("io.atomix.protocols.raft.")
                || className.endsWith(".WallClockTimestamp")
                || className.endsWith(".LightweightHeartbeats")) {
            return ATOMIX;
        }
        return className.endsWith(".raft.AtomixLog") || className.endsWith(".raft.SnapshotFiles") ? THREADS : Map.of();
    }
}
