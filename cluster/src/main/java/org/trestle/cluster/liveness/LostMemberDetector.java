package org.trestle.cluster.liveness;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * The leader's failure detector. It declares a member lost once the member has been silent for the lease time plus a
 * safety margin, or immediately if the member's process has exited or shut down. A member that is heard, but reports that
 * it finds no quorum, counts as silent. Confined to the control executor.
 *
 * <p>A new leader waits a full lease before it declares a member lost, and counts only the silence until a quorum last confirmed its
 * leadership, because a later leader may have renewed the lease.
 */
final class LostMemberDetector {
    /**
     * Logs under the name of {@link Liveness}, so that operators find all failure detection messages under one logger.
     */
    private static final Logger LOG = LoggerFactory.getLogger(Liveness.class);

    /** How often a leader checks whether a quorum has confirmed it, while a verdict waits only for that. */
    private static final int CHECKS_PER_PING = 10;

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final MemberPinger pings;
    private final LivenessCommands announcer;
    private final LeaseTiming lease;
    private final Executor loop;
    private final Map<NodeId, Epoch> epochs = new HashMap<>();
    private final Map<NodeId, Long> declaring = new HashMap<>();
    /** The last epoch of each member that this node has tried to end. The command can outlast its leadership. */
    private final Map<NodeId, Long> declared = new HashMap<>();

    private long leadingSince;
    private boolean leading;
    /** The earliest time at which a silent member must be declared lost. */
    private long nextLossDeadline;

    /**
     * Another member's epoch, and the time at which this leader first saw it. When the leader decides whether the
     * member is lost, it counts only the silence after that time.
     */
    private record Epoch(long number, long since) {}

    LostMemberDetector(
            PeerTransport transport,
            MemberEpochView members,
            MemberPinger pings,
            LivenessCommands announcer,
            LeaseTiming lease,
            Executor loop) {
        this.transport = transport;
        this.members = members;
        this.pings = pings;
        this.announcer = announcer;
        this.lease = lease;
        this.loop = loop;
    }

    /** Returns whether this node has ever submitted the command that ends this epoch of the member. */
    boolean hasDeclared(NodeId member, long epoch) {
        return declared.getOrDefault(member, Liveness.NONE) >= epoch;
    }

    /** Returns the time by which {@link #check} must run again. */
    long nextDeadline() {
        return nextLossDeadline;
    }

    /**
     * Resets failure detection as if this node had lost leadership. The members' silence is then measured afresh from
     * the next {@link #check} that runs as leader.
     */
    void stopLeading() {
        leading = false;
    }

    /**
     * Declares the members lost that have exited or have been silent for too long.
     *
     * @param leads whether this node is the leader and has a quorum; otherwise no member is declared lost
     * @param lastQuorum the time until which a quorum has confirmed that there is no later leader
     */
    void check(boolean leads, long lastQuorum, long now) {
        nextLossDeadline = now + lease.lease().toNanos();
        if (!leads) {
            leading = false;
            return;
        }
        if (!leading) {
            leading = true;
            leadingSince = now;
            epochs.clear();
            declaring.clear();
            pings.round(lease.ping());
        }
        for (NodeId member : members.members()) {
            long epoch = members.epoch(member);
            if (!member.equals(transport.self()) && epoch != Liveness.NONE && !members.ended(member, epoch)) {
                checkMember(member, epoch, lastQuorum, now);
            }
        }
    }

    private void checkMember(NodeId member, long epoch, long lastQuorum, long now) {
        Epoch seen = epochs.get(member);
        if (seen == null || seen.number() != epoch) {
            seen = new Epoch(epoch, now);
            epochs.put(member, seen);
        }
        long silent = now - Math.max(Math.max(pings.lastHeard(member), leadingSince), seen.since());
        boolean left = pings.hasLeft(member, epoch);
        boolean gone = left || pings.lastGone(member) > seen.since();
        long timeoutNanos = lease.lease().plus(lease.margin()).toNanos();
        // After an outage of the whole cluster, a member gets the same time to find the leader as a silent one.
        boolean isCutOff = pings.isCutOffAfter(member, epoch, seen.since() + timeoutNanos);
        // A later leader may have renewed the member's lease, and would commit this node's verdict all the same. The
        // lease must
        // therefore have expired while this node certainly led. Half of the margin allows for the drift of the clocks.
        long unconfirmed = Math.max(0, now - lastQuorum - lease.margin().toNanos() / 2);
        long remaining = timeoutNanos - silent + unconfirmed;
        if (!gone && !isCutOff && remaining > 0) {
            long pause =
                    silent < timeoutNanos ? timeoutNanos - silent : lease.ping().toNanos() / CHECKS_PER_PING;
            nextLossDeadline = now + Math.min(nextLossDeadline - now, pause);
            return;
        }
        if (Long.valueOf(epoch).equals(declaring.get(member))) {
            return;
        }
        declaring.put(member, epoch);
        declared.keySet().retainAll(members.members());
        declared.put(member, epoch);
        LOG.warn(
                "node={} is lost: {}",
                member,
                left || isCutOff
                        ? "it has stopped serving"
                        : gone ? "its process has ended" : "silent for " + silent / 1_000_000 + " ms");
        announcer
                .declareLost(member, epoch)
                .whenComplete((done, failure) -> loop.execute(() -> {
                    if (failure != null) {
                        declaring.remove(member);
                    }
                }));
    }
}
