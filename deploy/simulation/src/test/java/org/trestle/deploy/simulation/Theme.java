package org.trestle.deploy.simulation;

import java.util.List;
import org.trestle.deploy.simulation.Faults.Kind;
import org.trestle.deploy.simulation.workload.SlowRecipient;

/** What a seed concentrates on. Some combinations of faults and traffic would otherwise be rare. */
enum Theme {
    /** A client logs in again while its node is unreachable. */
    NEW_LOGIN(Kind.POWER_LOSS, Kind.POWER_LOSS, Kind.ISOLATION, Kind.PAUSE),
    /** Archived and direct messages queue up on overloaded event loops. */
    OVERLOAD(Kind.BUSY_LOOPS),
    /** Sessions move between nodes, one of which applies the log late. */
    LAGGING_NODE(Kind.SLOW_DISK),
    /** A node fails, and its event loops and those of the others are busy. */
    CRASH_UNDER_LOAD(Kind.CRASH, Kind.POWER_LOSS),
    /** A node is cut off from the others, but not from its clients. */
    ISOLATED_NODE(Kind.ISOLATION),
    /** A node or its site fails while a session is moving to it. */
    INTERRUPTED_MOVE(Kind.CRASH, Kind.POWER_LOSS, Kind.ISOLATION, Kind.PAUSE),
    /** A whole site fails, or loses its link to the other site. */
    SITE_FAILURE(Kind.OF_SITE),
    /** A whole site fails shortly before or after any fault of a single member. */
    SITE_FAILURE_DURING_FAILOVER(Kind.OF_SITE),
    /** The node of a plain component fails or is drained, or that of an ended session which owes it stanzas. */
    BRIDGE_FAILOVER(Kind.CRASH, Kind.POWER_LOSS, Kind.POWER_LOSS, Kind.ISOLATION, Kind.PAUSE, Kind.DRAIN, Kind.UPGRADE),
    /** A node of a connector has any one fault. */
    CONNECTOR_FAILOVER(Kind.OF_ONE_NODE),
    /** Clocks jump far ahead or back. */
    CLOCK_JUMP(Kind.CLOCK_JUMP),
    /** Two nodes that have a quorum exchange no packets or only small ones, or only one of them can connect. */
    HALF_BROKEN_LINK(Kind.LASTING_BROKEN_LINK, Kind.WRONG_MTU, Kind.ONE_SIDED_FIREWALL),
    /** All members are paused at about the same time, as by a snapshot of their virtual machines, or one until it is lost. */
    CLUSTER_PAUSE(Kind.CLUSTER_PAUSE, Kind.CLUSTER_PAUSE, Kind.PAUSE_UNTIL_VERDICT),
    ANYTHING(Kind.OF_ONE_NODE),
    /** A node fails long after it has deferred presence for an inactive device. */
    SLEEPING_DEVICES(Kind.CRASH, Kind.POWER_LOSS),
    /** A single thread of one node, or one of every node, makes no progress while sessions move. */
    STUCK_THREAD(Kind.STUCK_THREAD, Kind.STUCK_THREAD, Kind.STUCK_THREAD, Kind.STUCK_THREADS_EVERYWHERE),
    /** A fault lasts longer than the timers of a failover. */
    LONG_OUTAGE(
            Kind.CRASH,
            Kind.POWER_LOSS,
            Kind.PAUSE,
            Kind.ISOLATION,
            Kind.ONE_WAY_PARTITION,
            Kind.STALLED_DISK,
            Kind.QUORUM_LOSS,
            Kind.QUORUM_LOSS,
            Kind.STUCK_THREAD),
    /** Clients move again and again while their stanzas are in flight, and so do their recipients and second devices. Single commits fail. */
    MOVING_SENDERS(Kind.OF_ONE_NODE),
    /** One recipient is slow, stopped or absent. {@link SlowRecipientEpisode} chooses the faults. */
    SLOW_RECIPIENT;

    static final int PERIOD = 16;

    /** {@link #SLEEPING_DEVICES} has few variants, and gets only one seed in this many. */
    static final int LONG_PERIOD = 64 * PERIOD;

    /** {@link #SLOW_RECIPIENT} takes one seed in this many, from each other theme in turn. */
    static final int SHORT_PERIOD = PERIOD / 2;

    /** This offset leaves every other theme one of the first 32 seeds. */
    private static final int FIRST_SLOW_SEED = 5;

    private final List<Kind> firstFaults;

    Theme(Kind... firstFaults) {
        this(List.of(firstFaults));
    }

    Theme(List<Kind> firstFaults) {
        this.firstFaults = firstFaults;
    }

    /** Each other special theme gets one of the remaining seeds in {@value #PERIOD}, but the two with long faults share theirs. */
    static Theme of(long seed) {
        if (Math.floorMod(seed, LONG_PERIOD) == LONG_PERIOD - 1) {
            return SLEEPING_DEVICES;
        }
        if (Math.floorMod(seed + Math.floorDiv(seed, PERIOD), SHORT_PERIOD) == FIRST_SLOW_SEED) {
            return SLOW_RECIPIENT;
        }
        if (Math.floorMod(seed, PERIOD) == PERIOD - 2) {
            return Math.floorMod(seed, 2 * PERIOD) < PERIOD ? STUCK_THREAD : LONG_OUTAGE;
        }
        return Math.floorMod(seed, PERIOD) == PERIOD - 1 ? MOVING_SENDERS : values()[Math.floorMod(seed, PERIOD)];
    }

    /** Returns the recipient of a seed of {@link #SLOW_RECIPIENT}. */
    static SlowRecipient.Kind slowRecipientOf(long seed) {
        SlowRecipient.Kind[] kinds = SlowRecipient.Kind.values();
        return kinds[Math.floorMod(Math.floorDiv(seed, SHORT_PERIOD), kinds.length)];
    }

    /** Returns the percentage of the seeds whose cluster has two sites and a witness. */
    int sitesPercent() {
        return switch (this) {
            case SITE_FAILURE, SITE_FAILURE_DURING_FAILOVER -> 100;
            case INTERRUPTED_MOVE, HALF_BROKEN_LINK -> 40;
            case CONNECTOR_FAILOVER,
                    CLOCK_JUMP,
                    CLUSTER_PAUSE,
                    ANYTHING,
                    STUCK_THREAD,
                    LONG_OUTAGE,
                    MOVING_SENDERS,
                    SLOW_RECIPIENT -> 15;
            default -> 0;
        };
    }

    /** Returns whether threads can get stuck, which a node survives only at the newest feature level. */
    boolean hasStuckThreads() {
        return firstFaults.contains(Kind.STUCK_THREAD);
    }

    /** Returns the kinds of fault with which an episode begins. */
    List<Kind> firstFaults() {
        return firstFaults;
    }
}
