package org.trestle.deploy.simulation.cluster;

import java.time.Duration;
import org.trestle.cluster.node.SimulatedMember;

/** The Raft log of one simulated process, and the faults that it can have. */
public interface NodeLog extends SimulatedMember.LogOpener {
    /** Slows the disk down, so that the node stores and applies entries late. Zero ends that. */
    void delayDisk(Duration delay);

    /** Lets the node store nothing for this long. */
    void stallDisk(Duration time);

    /** Keeps the node's commands from the leader for this long. They may take effect after their callers have seen a timeout. */
    void holdCommands(Duration time);

    /** Releases the log of a process that has ended. A loss of power also discards the entries that were not flushed. */
    default void abandon(boolean hasLostPower) {}
}
