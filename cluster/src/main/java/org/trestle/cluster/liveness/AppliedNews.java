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
 * Reports this node's applied index to the members that wait for it. Reports are sent on demand, because each wakes two
 * nodes and no member waits for entries such as room messages. Members of releases that never ask receive every update.
 */
final class AppliedNews {
    private static final String APPLIED = "applied";
    private static final String WANTED = "wanted";
    /** The requested index of a member that has never asked. */
    private static final long EVERYTHING = Long.MAX_VALUE;

    private final PeerTransport transport;
    private final MemberView members;
    private final Pings pings;
    private final LongSupplier applied;
    private final Map<NodeId, Wish> wishes = new HashMap<>();
    private volatile boolean owes = true;

    /**
     * A member's request within one of its epochs.
     *
     * @param wanted the highest index that it has asked for, or {@link #EVERYTHING}
     * @param told the last applied index reported to it
     */
    private record Wish(long epoch, long wanted, long told) {}

    /**
     * @param loop a serial executor
     * @param learned runs when a member has reported its applied index
     */
    AppliedNews(
            PeerTransport transport,
            MemberView members,
            Pings pings,
            LongSupplier applied,
            Executor loop,
            Runnable learned) {
        this.transport = transport;
        this.members = members;
        this.pings = pings;
        this.applied = applied;
        transport.onTold(APPLIED, (from, body) -> {
            if (body.readableBytes() >= Long.BYTES) {
                pings.learn(from, body.readLong());
                learned.run();
            }
        });
        transport.onTold(WANTED, (from, body) -> {
            if (body.readableBytes() >= Long.BYTES) {
                long index = body.readLong();
                loop.execute(() -> wanted(from, index));
            }
        });
    }

    /** Requests a report from each member that is not known to have applied the entry at {@code index}. Thread-safe. */
    void want(long index) {
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self()) && pings.applied(member) < index) {
                transport.tell(member, WANTED, body(index));
            }
        }
    }

    private void wanted(NodeId from, long index) {
        owes = true; // must be set before the applied index is read
        Wish known = wish(from);
        long now = applied.getAsLong();
        long before = known == null || known.wanted() == EVERYTHING ? index : known.wanted();
        wishes.put(from, new Wish(members.epoch(from), Math.max(before, index), now));
        if (now >= index) {
            transport.tell(
                    from, APPLIED, body(now)); // even if already reported, because that message may have been lost
        }
    }

    private @Nullable Wish wish(NodeId member) {
        Wish known = wishes.get(member);
        return known != null && known.epoch() == members.epoch(member) ? known : null;
    }

    /** Returns whether any member needs a report of the next applied entry. Thread-safe. */
    boolean owes() {
        return owes;
    }

    /** Reports the applied index to the members that need it. Runs on the loop. */
    void tell() {
        long now = applied.getAsLong();
        boolean more = false;
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())) {
                Wish known = wish(member);
                long wanted = known == null ? EVERYTHING : known.wanted();
                if (known == null || known.told() < Math.min(wanted, now)) {
                    transport.tell(member, APPLIED, body(now));
                    wishes.put(member, new Wish(members.epoch(member), wanted, now));
                }
                more |= now < wanted;
            }
        }
        owes = more;
    }

    private static ByteBuf body(long index) {
        return Unpooled.buffer(Long.BYTES).writeLong(index);
    }
}
