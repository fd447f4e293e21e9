package org.trestle.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Checks that a connected majority soon serves, regardless of the preceding faults. */
final class AvailabilityCheck {
    private static final int ELECTIONS = 20;
    private static final Duration SOON = StateMachineCluster.TUNING.election().multipliedBy(ELECTIONS);
    private static final Duration LOOK = Duration.ofMillis(100);

    private final StateMachineCluster cluster;
    private final Supplier<List<SimSessions>> running;
    private final int size;
    private long since;

    /** @param running supplies the members whose processes are running */
    AvailabilityCheck(StateMachineCluster cluster, int size, Supplier<List<SimSessions>> running) {
        this.cluster = cluster;
        this.size = size;
        this.running = running;
        disturbed();
        look();
    }

    /** Restarts the deadline, because messages are being lost or were until now. */
    void disturbed() {
        since = cluster.timers().nanos();
    }

    private void look() {
        long now = cluster.timers().nanos();
        List<SimSessions> members = running.get();
        long together =
                members.stream().filter(member -> reachesAll(member, members)).count();
        if (together * 2 <= size || members.stream().anyMatch(SimSessions::serving)) {
            since = now;
        } else if (now - since > SOON.toNanos()) {
            throw new AssertionError(together + " of " + size + " nodes are connected, but none serves: "
                    + members.stream().map(member -> member.node.log().status()).toList());
        }
        cluster.timers().after(LOOK, this::look);
    }

    private boolean reachesAll(SimSessions member, List<SimSessions> others) {
        SimNetwork network = cluster.network();
        return others.stream()
                .allMatch(other -> network.reaches(member.node.id(), other.node.id())
                        && network.reaches(other.node.id(), member.node.id()));
    }
}
