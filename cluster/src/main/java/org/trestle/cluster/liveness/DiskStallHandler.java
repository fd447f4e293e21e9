package org.trestle.cluster.liveness;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Takes a node whose disk has stalled out of service, as far as the other members can replace it.
 *
 * <ul>
 *   <li>If the healthy voters are a quorum, a leader resigns as soon as it suspects a stall, before commands time out.
 *   <li>If any other voter is healthy, the node ends its epoch, so that its clients move, and transfers leadership.
 *   <li>If the healthy voters are a quorum, the node also suspends its Raft traffic. This forces an election even if
 *       the Raft thread is blocked, and keeps requests from piling up for that thread.
 * </ul>
 *
 * <p>Members report a suspected stall to each other early. If storage that they share stalls, all of them therefore keep
 * serving. {@link #update} runs on the control executor, and the queries are thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // DiskCondition documents that its ordinals are part of the protocol.
public final class DiskStallHandler {
    private static final Logger LOG = LoggerFactory.getLogger(DiskStallHandler.class);
    private static final String SUBJECT = "disk-condition";

    /** A member repeats its report twice a second. A report expires after this time, in case the member restarts. */
    private static final Duration REPORT_VALIDITY = Duration.ofSeconds(5);

    private static final Duration TRANSFER_INTERVAL = Duration.ofSeconds(5);

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final Liveness liveness;
    private final Timers timers;
    private final Consumer<Boolean> suspendRaft;
    private final Map<NodeId, Report> reports = new ConcurrentHashMap<>();
    private volatile @Nullable Path stalledDirectory;
    private long nextTransferNanos;

    private record Report(DiskCondition condition, long receivedNanos) {}

    /** @param suspendRaft receives whether this node's Raft traffic is to be dropped */
    public DiskStallHandler(
            PeerTransport transport,
            ReplicatedLog log,
            Liveness liveness,
            Timers timers,
            Consumer<Boolean> suspendRaft) {
        this.transport = transport;
        this.log = log;
        this.liveness = liveness;
        this.timers = timers;
        this.suspendRaft = suspendRaft;
        nextTransferNanos = timers.nanos();
        transport.handle(SUBJECT, (from, body) -> {
            if (body.length == 1 && body[0] > 0 && body[0] < DiskCondition.values().length) {
                reports.put(from, new Report(DiskCondition.values()[body[0]], timers.nanos()));
            } else {
                reports.remove(from);
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /** Acts on the condition of this node's disk. The caller repeats the call regularly while the disk is not healthy. */
    public void update(DiskCondition condition, Path directory) {
        LogStatus status = log.status();
        List<LogStatus.Member> others = status.members().stream()
                .filter(member -> !member.id().equals(transport.self()))
                .toList();
        byte[] report = {(byte) condition.ordinal()};
        others.forEach(member -> transport.request(member.id(), SUBJECT, report, REPORT_VALIDITY));

        boolean stalled = condition == DiskCondition.STALLED;
        boolean changed = stalled == (stalledDirectory == null);
        stalledDirectory = stalled ? directory : null;
        long healthy = others.stream()
                .filter(member -> member.voting()
                        && liveness.isRunning(member.id())
                        && conditionOf(member.id()) == DiskCondition.HEALTHY)
                .count();
        long voters = status.members().stream().filter(LogStatus.Member::voting).count();
        boolean withdraws = stalled && healthy > 0;
        boolean suspends = stalled && healthy > voters / 2;
        if (condition == DiskCondition.SUSPECTED && healthy > voters / 2) {
            log.resignIfOthersCanFlush();
        }
        suspendRaft.accept(suspends);
        liveness.withdraw(NodeDownReason.DISK_STALLED, withdraws);
        liveness.announceWithdrawal();
        if (withdraws && !suspends && status.leading() && timers.nanos() - nextTransferNanos >= 0) {
            nextTransferNanos = timers.nanos() + TRANSFER_INTERVAL.toNanos();
            log.transferLeadership();
        }
        // Log last, because the log file may be on the stalled disk.
        if (changed && stalled) {
            LOG.error("disk stall: {}", notice());
        } else if (changed) {
            LOG.info("the disk that holds {} makes progress again", directory);
        }
    }

    private DiskCondition conditionOf(NodeId member) {
        Report report = reports.get(member);
        return report == null || timers.nanos() - report.receivedNanos() > REPORT_VALIDITY.toNanos()
                ? DiskCondition.HEALTHY
                : report.condition();
    }

    /** Returns whether the disk of a member, which may be this node, has stalled. */
    public boolean isStalled(NodeId member) {
        return member.equals(transport.self())
                ? stalledDirectory != null
                : conditionOf(member) == DiskCondition.STALLED;
    }

    /** Describes the stall of this node's disk for the operator, or returns null if there is none. */
    public @Nullable String notice() {
        Path directory = stalledDirectory;
        return directory == null
                ? null
                : "the disk that holds " + directory + " makes no progress; "
                        + (liveness.isWithdrawn()
                                ? "this node leaves its clients to the other nodes until the disk works again"
                                : "this node keeps its clients, because no other node could serve them");
    }
}
