package org.trestle.cluster.liveness;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.ThreadWatchdog.Condition;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Takes this node out of service while its {@link ThreadWatchdog} finds a stuck thread, as far as other nodes can replace it.
 *
 * <p>A node that suspects one of its threads exchanges reports with all members. It relies on their answers and not on the
 * replicated state, which is outdated if the thread that applies the log is stuck. The node withdraws only if at least as many
 * serving nodes are healthy as are affected. Otherwise the cause is probably a common one, and sessions would lose their node
 * together with their standby. The node returns when its threads work again, or when no other node serves.
 *
 * <p>The watchdog and the fencing run on the control executor, and need none of the watched threads. If that executor is stuck
 * itself, the lease expires. The queries are thread-safe.
 */
public final class StuckThreadHandler {
    private static final Logger LOG = LoggerFactory.getLogger(StuckThreadHandler.class);
    private static final String SUBJECT = "thread-condition";

    /**
     * @param serves whether the member accepts clients
     * @param thread the name of the stuck thread, or an empty string
     */
    @SuppressWarnings("EnumOrdinal") // Condition documents that its ordinals are part of the protocol.
    private record Report(Condition condition, boolean serves, String thread, long nanos) {
        private static final int MAX_NAME_BYTES = 64;

        byte[] encode() {
            byte[] name = thread.getBytes(StandardCharsets.UTF_8);
            return ByteBuffer.allocate(2 + name.length)
                    .put((byte) condition.ordinal())
                    .put((byte) (serves ? 1 : 0))
                    .put(name)
                    .array();
        }

        static Report decode(byte[] bytes, long nanos) {
            String name = new String(bytes, 2, Math.min(bytes.length - 2, MAX_NAME_BYTES), StandardCharsets.UTF_8);
            return new Report(Condition.values()[bytes[0]], bytes[1] != 0, name, nanos);
        }
    }

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final MemberEpochView members;
    private final Liveness liveness;
    private final Timers timers;
    private final BooleanSupplier acceptsClients;
    private final Duration reportValidity;
    private final ThreadWatchdog watchdog;
    private final LeaderResignation resignation;
    private final Map<NodeId, Report> reports = new ConcurrentHashMap<>();
    private final List<ThreadSample> unlogged = new ArrayList<>();
    private volatile Condition condition = Condition.HEALTHY;
    private volatile @Nullable String stuckThread;
    private volatile boolean withdrawn;

    /**
     * @param acceptsClients whether this node, given a lease, could take over the clients of another
     * @param suspendRaft receives whether this node's Raft traffic is to be dropped
     */
    public StuckThreadHandler(
            PeerTransport transport,
            ReplicatedLog log,
            MemberEpochView members,
            Liveness liveness,
            Timers timers,
            List<? extends WatchedThread> threads,
            BooleanSupplier acceptsClients,
            Consumer<Boolean> suspendRaft) {
        this.transport = transport;
        this.log = log;
        this.members = members;
        this.liveness = liveness;
        this.timers = timers;
        this.acceptsClients = acceptsClients;
        reportValidity = liveness.timing().lease();
        watchdog = new ThreadWatchdog(threads, liveness.timing().lease(), unlogged::add);
        resignation = new LeaderResignation(log, suspendRaft);
        transport.handle(SUBJECT, (from, body) -> {
            record(from, body);
            return CompletableFuture.completedFuture(ownReport());
        });
        liveness.onPingRound(this::round);
    }

    private void round(Duration interval) {
        Condition before = condition;
        condition = watchdog.sample(interval);
        if (condition == Condition.HEALTHY && before == Condition.HEALTHY) {
            return;
        }
        boolean isStuck = condition == Condition.STUCK;
        stuckThread = isStuck ? watchdog.stuckThread() : null;
        List<Report> serving = reports.values().stream()
                .filter(report -> isValid(report) && report.serves)
                .toList();
        long healthy = serving.stream()
                .filter(report -> report.condition == Condition.HEALTHY)
                .count();
        long affected = serving.size() - healthy + 1;
        withdrawn = isStuck && (withdrawn ? !serving.isEmpty() : healthy >= affected);
        // The report goes first, so that the members know why this node is declared lost.
        exchangeReports();
        liveness.withdraw(NodeDownReason.THREAD_STUCK, withdrawn);
        liveness.announceWithdrawal();
        // A leader without a lease declares no node lost, not even itself.
        boolean isUnfit = withdrawn || (isStuck && healthy > 0);
        log.setImpaired(isUnfit);
        resignation.round(isUnfit && transport.self().equals(log.status().leader()));

        // Log last, because the stuck thread may be blocked in the logger.
        for (ThreadSample thread : unlogged) {
            LOG.error(
                    "stuck thread: {}; the stack of {}: {}",
                    notice(),
                    thread.name(),
                    thread.stack().get());
        }
        unlogged.clear();
        if (before == Condition.STUCK && !isStuck) {
            LOG.info("all threads of this node make progress again");
        }
    }

    private void exchangeReports() {
        reports.keySet().retainAll(members.members());
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())) {
                transport
                        .request(member, SUBJECT, ownReport(), reportValidity)
                        .thenAccept(answer -> record(member, answer));
            }
        }
    }

    private byte[] ownReport() {
        String thread = stuckThread;
        boolean serves = !withdrawn && liveness.serving() && acceptsClients.getAsBoolean();
        return new Report(condition, serves, thread == null ? "" : thread, timers.nanos()).encode();
    }

    private void record(NodeId member, byte[] report) {
        reports.put(member, Report.decode(report, timers.nanos()));
    }

    private boolean isValid(Report report) {
        return timers.nanos() - report.nanos < reportValidity.toNanos();
    }

    /** Returns the name of a stuck thread of a member, which may be this node, or null if it has none. */
    public @Nullable String stuckThreadOf(NodeId member) {
        if (member.equals(transport.self())) {
            return stuckThread;
        }
        Report report = reports.get(member);
        return report != null && isValid(report) && report.condition == Condition.STUCK ? report.thread : null;
    }

    /** Returns whether this node has given up its clients because of a stuck thread. */
    public boolean isWithdrawn() {
        return withdrawn;
    }

    /** Describes this node's stuck thread for the operator, or returns null if there is none. */
    public @Nullable String notice() {
        String thread = stuckThread;
        return thread == null
                ? null
                : "the thread " + thread + " makes no progress; "
                        + (withdrawn
                                ? "this node leaves its clients to the other nodes until the thread continues"
                                : "this node keeps its clients, because too few other nodes could serve them");
    }
}
