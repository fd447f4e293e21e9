package org.trestle.cluster.liveness;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Reports this node's applied index to the members that wait for it. Reports are sent only on request, because each
 * report wakes a thread on both nodes and most entries, such as room messages, have no member waiting for them. A
 * member receives every update until its first request in an epoch.
 */
final class AppliedIndexReporter {
    private static final String APPLIED = "applied";
    private static final String REPORT_REQUEST = "wanted";
    /**
     * A special value for the log index that a member waits for. It means that the member receives every report of this
     * node's applied index, and is used for members that have never requested a report.
     */
    private static final long ALL_ENTRIES = Long.MAX_VALUE;

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final MemberPinger pings;
    private final LongSupplier applied;
    private final Map<NodeId, Interest> interests = new HashMap<>();
    private volatile boolean hasPendingReports = true;

    /**
     * A member's request to be told this node's applied index. It is valid only during the member's epoch
     * {@code epoch}.
     *
     * @param wanted the highest index that the member has asked for, or {@link #ALL_ENTRIES}
     * @param reported the last applied index that was reported to the member
     */
    private record Interest(long epoch, long wanted, long reported) {}

    /**
     * @param loop a serial executor
     * @param onReport runs when a member has reported its applied index
     */
    AppliedIndexReporter(
            PeerTransport transport,
            MemberEpochView members,
            MemberPinger pings,
            LongSupplier applied,
            Executor loop,
            Runnable onReport) {
        this.transport = transport;
        this.members = members;
        this.pings = pings;
        this.applied = applied;
        transport.onMessage(APPLIED, (from, body) -> {
            if (body.readableBytes() >= Long.BYTES) {
                pings.recordAppliedIndex(from, body.readLong());
                onReport.run();
            }
        });
        transport.onMessage(REPORT_REQUEST, (from, body) -> {
            if (body.readableBytes() >= Long.BYTES) {
                long index = body.readLong();
                loop.execute(() -> wanted(from, index));
            }
        });
    }

    /** Requests a report from each member that is not known to have applied the entry at {@code index}. Thread-safe. */
    void requestReports(long index) {
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self()) && pings.applied(member) < index) {
                transport.send(member, REPORT_REQUEST, body(index));
            }
        }
    }

    private void wanted(NodeId from, long index) {
        // Set the flag before reading the applied index. Otherwise an entry that is applied in between would not be
        // reported.
        hasPendingReports = true;
        Interest known = interest(from);
        long now = applied.getAsLong();
        long before = known == null || known.wanted() == ALL_ENTRIES ? index : known.wanted();
        interests.put(from, new Interest(members.epoch(from), Math.max(before, index), now));
        if (now >= index) {
            // Report the index even if it was reported before; the earlier report may have been lost.
            transport.send(from, APPLIED, body(now));
        }
    }

    private @Nullable Interest interest(NodeId member) {
        Interest known = interests.get(member);
        return known != null && known.epoch() == members.epoch(member) ? known : null;
    }

    /** Returns whether any member needs a report of the next applied entry. Thread-safe. */
    boolean hasPendingReports() {
        return hasPendingReports;
    }

    /**
     * Sends this node's applied index to the members that are waiting for it. Runs on the serial executor {@code loop}.
     */
    void report() {
        long now = applied.getAsLong();
        boolean more = false;
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())) {
                Interest known = interest(member);
                long wanted = known == null ? ALL_ENTRIES : known.wanted();
                if (known == null || known.reported() < Math.min(wanted, now)) {
                    transport.send(member, APPLIED, body(now));
                    interests.put(member, new Interest(members.epoch(member), wanted, now));
                }
                more |= now < wanted;
            }
        }
        hasPendingReports = more;
    }

    private static ByteBuf body(long index) {
        return Unpooled.buffer(Long.BYTES).writeLong(index);
    }
}
