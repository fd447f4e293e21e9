package org.trestle.cluster.liveness;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Renews a lease that has expired because the process was paused, so that the node keeps its epoch and its streams. A
 * node that runs without a quorum gets no such chance, because its clients should move at once.
 *
 * <p>A heartbeat does not suffice: it may have waited in a socket, and a leader may have decided that this node is lost
 * without having committed that yet. Every member that may have led since the last quorum contact must therefore deny
 * such a decision, and a barrier then applies the committed ones. Confined to the control executor.
 */
final class ExpiredLeaseRenewer {
    private static final String SUBJECT = "epoch-continues";

    /** After a longer outage, the cluster may have been taken over or restored, which only a new epoch checks. */
    private static final Duration MAX_OUTAGE = Duration.ofSeconds(20);

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final MemberEpochView members;
    private final LeaseTiming lease;
    private final Executor loop;
    private LogStatus statusWithLease;
    private long pausedNanos;
    private long pauseEndNanos;
    private boolean renewing;

    ExpiredLeaseRenewer(
            PeerTransport transport,
            ReplicatedLog log,
            MemberEpochView members,
            LostMemberDetector lostMembers,
            LeaseTiming lease,
            Executor loop) {
        this.transport = transport;
        this.log = log;
        this.members = members;
        this.lease = lease;
        this.loop = loop;
        statusWithLease = log.status();
        transport.handle(
                SUBJECT,
                (from, body) -> CompletableFuture.supplyAsync(
                        () -> {
                            if (lostMembers.hasDeclared(
                                    from, ByteBuffer.wrap(body).getLong())) {
                                throw new IllegalStateException("that epoch was declared lost");
                            }
                            return new byte[0];
                        },
                        loop));
    }

    void recordPause(long fromNanos, long toNanos) {
        pausedNanos += toNanos - fromNanos;
        pauseEndNanos = toNanos;
    }

    /** Returns whether pauses have taken more than half of the lease. */
    boolean wasMostlyPaused() {
        return pausedNanos > lease.lease().toNanos() / 2;
    }

    /** Records the log's status while the lease is valid. Pauses before the last quorum contact no longer count. */
    void recordLease(LogStatus status, long lastQuorumNanos) {
        statusWithLease = status;
        if (lastQuorumNanos - pauseEndNanos > 0) {
            pausedNanos = 0;
        }
    }

    /**
     * Returns whether the node may still wait for a renewal. It has the rest of its lease, not counting the pauses, to
     * find a quorum, and then another lease for the renewal.
     */
    boolean mayWait(LogStatus status, long lastQuorumNanos, long now) {
        long leaseNanos = lease.lease().toNanos();
        boolean hasQuorum = status.lastQuorumContact() != 0 && now - status.lastQuorumContact() < leaseNanos / 2;
        return pausedNanos > 0
                && now - lastQuorumNanos < MAX_OUTAGE.toNanos()
                && now - lastQuorumNanos - pausedNanos < (hasQuorum ? 2 : 1) * leaseNanos;
    }

    /** Starts an attempt unless one is running. {@code onRenewed} runs if the lease counts from the time of this call. */
    void attempt(LogStatus status, long epoch, Runnable onRenewed) {
        if (renewing || status.leader() == null) {
            return;
        }
        renewing = true;
        byte[] request = ByteBuffer.allocate(Long.BYTES).putLong(epoch).array();
        CompletableFuture.allOf(members.members().stream()
                        .filter(member -> !member.equals(transport.self()) && mayHaveLed(member, status))
                        .map(member -> transport
                                .request(member, SUBJECT, request, lease.lease().dividedBy(2))
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new))
                .thenCompose(denied -> log.barrier())
                .whenComplete((index, failure) -> loop.execute(() -> {
                    renewing = false;
                    if (failure == null && log.status().term() == status.term()) {
                        onRenewed.run();
                    }
                }));
    }

    private boolean mayHaveLed(NodeId member, LogStatus status) {
        boolean areLeadersKnown = statusWithLease.leader() != null && status.term() <= statusWithLease.term() + 1;
        return member.equals(status.leader())
                || member.equals(statusWithLease.leader())
                || (!areLeadersKnown && members.isUp(member));
    }
}
