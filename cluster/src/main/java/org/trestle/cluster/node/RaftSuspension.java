package org.trestle.cluster.node;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Whether a node drops its Raft traffic, which several independent causes can demand. Thread-safe. */
final class RaftSuspension {
    private final List<AtomicBoolean> switches = new CopyOnWriteArrayList<>();

    /** Returns the switch for one more cause. */
    Consumer<Boolean> newSwitch() {
        AtomicBoolean on = new AtomicBoolean();
        switches.add(on);
        return on::set;
    }

    boolean isOn() {
        for (AtomicBoolean each : switches) {
            if (each.get()) {
                return true;
            }
        }
        return false;
    }
}
