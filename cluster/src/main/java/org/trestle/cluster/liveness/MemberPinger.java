package org.trestle.cluster.liveness;

import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Pings the other members periodically. For each one it records the last response, whether its process has exited or
 * shut down gracefully, and its applied index.
 *
 * <p>The gossip protocol of Atomix is not used, because it is unencrypted and would be a second failure detector.
 */
final class MemberPinger {
    static final String SUBJECT = "ping";
    static final String LEAVE = "leave";
    private static final String CUT_OFF = "cut-off";

    /**
     * Every member is pinged at least once in this many rounds, even if it was heard from recently. The ping response
     * carries the member's applied index, so it makes up for a lost report of that index.
     */
    private static final int PING_ALL_EVERY = 8;

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final Timers timers;
    private final Duration timeout;
    private final LongSupplier applied;
    private final Runnable onChange;
    private final Runnable answered;
    private final Map<NodeId, MemberContact> seen = new ConcurrentHashMap<>();
    private final Map<NodeId, CutOffReport> cutOff = new ConcurrentHashMap<>();
    private final RoundTrips roundTrips = new RoundTrips();
    private int rounds;

    /** A member's latest report that it has ended an epoch and still finds no quorum, and when that arrived. */
    private record CutOffReport(long epoch, long nanos) {}

    /**
     * An immutable record of what is known about one member.
     *
     * @param answered when it last answered, or 0
     * @param gone when its process was found to have exited, or 0
     * @param left the epoch whose end the member itself has announced
     * @param applied its applied index
     * @param pingInFlight whether a ping to it is in flight
     */
    private record MemberContact(long answered, long gone, long left, long applied, boolean pingInFlight) {
        static final MemberContact NOTHING = new MemberContact(0, 0, 0, 0, false);

        MemberContact withPingInFlight() {
            return new MemberContact(answered, gone, left, applied, true);
        }

        MemberContact heard(long now, long index) {
            return new MemberContact(now, 0, left, Math.max(applied, index), false);
        }

        MemberContact withoutResponse() {
            return new MemberContact(answered, gone, left, applied, false);
        }

        MemberContact gone(long now) {
            return new MemberContact(answered, now, left, applied, pingInFlight);
        }

        MemberContact left(long epoch) {
            return new MemberContact(answered, gone, epoch, applied, pingInFlight);
        }

        MemberContact withApplied(long index) {
            return new MemberContact(answered, 0, left, Math.max(applied, index), pingInFlight);
        }
    }

    /**
     * @param every the interval of {@link #round} while clients are connected
     * @param onChange runs when a member announces its shutdown or does not respond
     * @param answered runs when a member responds
     */
    MemberPinger(
            PeerTransport transport,
            MemberEpochView members,
            Timers timers,
            Duration every,
            LongSupplier applied,
            Runnable onChange,
            Runnable answered) {
        this.transport = transport;
        this.members = members;
        this.timers = timers;
        this.timeout = every.multipliedBy(4);
        this.applied = applied;
        this.onChange = onChange;
        this.answered = answered;
        transport.handle(SUBJECT, (from, body) -> {
            if (body.length == Long.BYTES) {
                recordAppliedIndex(from, ByteBuffer.wrap(body).getLong());
            }
            return CompletableFuture.completedFuture(position());
        });
        transport.onMessage(CUT_OFF, (from, body) -> {
            if (body.readableBytes() >= Long.BYTES) {
                cutOff.put(from, new CutOffReport(body.readLong(), timers.nanos()));
                onChange.run();
            }
        });
        transport.handle(LEAVE, (from, body) -> {
            if (body.length == Long.BYTES) {
                recordLeave(from, ByteBuffer.wrap(body).getLong());
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /**
     * Pings every member that has no ping in flight and has not been heard from since the last round.
     *
     * @param pause the time until the next round
     */
    void round(Duration pause) {
        seen.keySet().retainAll(members.members());
        cutOff.keySet().retainAll(members.members());
        roundTrips.retain(members.members());
        boolean all = rounds++ % PING_ALL_EVERY == 0;
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self()) && (all || !isFresh(member, pause))) {
                ping(member);
            }
        }
    }

    /**
     * Returns whether this node has heard from the member since the previous ping round, in which case the member needs
     * no ping in this round.
     */
    private boolean isFresh(NodeId member, Duration pause) {
        long heard = transport.lastHeard(member);
        return heard != 0 && timers.nanos() - heard < pause.toNanos() * 3 / 2;
    }

    private void ping(NodeId member) {
        MemberContact before = seen.getOrDefault(member, MemberContact.NOTHING);
        if (before.pingInFlight()) {
            return;
        }
        seen.put(member, before.withPingInFlight());
        long sent = timers.nanos();
        transport.request(member, SUBJECT, position(), timeout).whenComplete((answer, failure) -> {
            if (failure == null) {
                long index =
                        answer.length == Long.BYTES ? ByteBuffer.wrap(answer).getLong() : 0;
                seen.merge(
                        member,
                        MemberContact.NOTHING.heard(timers.nanos(), index),
                        (old, fresh) -> old.heard(fresh.answered(), index));
                roundTrips.record(member, timers.nanos() - sent);
                answered.run();
            } else {
                seen.computeIfPresent(member, (id, old) -> old.withoutResponse());
                if (isRefused(failure)) {
                    refused(member);
                }
                onChange.run();
            }
        });
    }

    private static boolean isRefused(Throwable failure) {
        Throwable cause =
                failure.getCause() != null && !(failure instanceof PeerException) ? failure.getCause() : failure;
        return cause instanceof PeerException peer && peer.kind() == PeerException.Kind.REFUSED;
    }

    /**
     * Handles a refused connection to a member. The member is marked as exited only if its existing connections were
     * also closed in a way that indicates process exit. A refusal alone proves nothing, because a firewall can reject
     * connections to a node that still serves.
     */
    void refused(NodeId member) {
        if (transport.hasExited(member)) {
            seen.computeIfPresent(member, (id, old) -> old.gone(timers.nanos()));
        }
    }

    /**
     * Announces that this node has stopped serving in {@code epoch}, so that the others need not wait for its lease to
     * expire.
     */
    void leave(long epoch) {
        byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(epoch).array();
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())) {
                transport.request(member, LEAVE, body, timeout);
            }
        }
    }

    /** Tells the members that can still hear this node that it has ended {@code epoch}, and finds no quorum. */
    void reportCutOff(long epoch) {
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())) {
                transport.send(member, CUT_OFF, Unpooled.copyLong(epoch));
            }
        }
    }

    /** Returns whether a member's {@linkplain #reportCutOff report} for this epoch has arrived after a point in time. */
    boolean isCutOffAfter(NodeId member, long epoch, long nanos) {
        CutOffReport report = cutOff.get(member);
        return report != null && report.epoch() == epoch && report.nanos() - nanos >= 0;
    }

    /** Records that a member has announced the end of its epoch. */
    void recordLeave(NodeId member, long epoch) {
        seen.merge(member, MemberContact.NOTHING.left(epoch), (old, fresh) -> old.left(epoch));
        onChange.run();
    }

    /** Records the applied index that a member has reported. */
    void recordAppliedIndex(NodeId member, long index) {
        seen.merge(member, MemberContact.NOTHING.withApplied(index), (old, fresh) -> old.withApplied(index));
    }

    private byte[] position() {
        return ByteBuffer.allocate(Long.BYTES).putLong(applied.getAsLong()).array();
    }

    /** Returns the time of the last contact, or 0 if there was none. */
    long lastHeard(NodeId member) {
        return Math.max(
                transport.lastHeard(member),
                seen.getOrDefault(member, MemberContact.NOTHING).answered());
    }

    /** Returns whether the member's process has exited or shut down, as opposed to being slow or behind a firewall. */
    boolean gone(NodeId member) {
        return lastGone(member) != 0 || hasLeft(member, members.epoch(member));
    }

    /** Returns when the member's process was last found to have exited, or 0 if it is presumed alive. */
    long lastGone(NodeId member) {
        long gone = seen.getOrDefault(member, MemberContact.NOTHING).gone();
        return gone > transport.lastHeard(member) ? gone : 0;
    }

    /** Returns whether the member itself has announced the end of this epoch. */
    boolean hasLeft(NodeId member, long epoch) {
        return epoch != 0 && seen.getOrDefault(member, MemberContact.NOTHING).left() == epoch;
    }

    RoundTrips roundTrips() {
        return roundTrips;
    }

    long applied(NodeId member) {
        return seen.getOrDefault(member, MemberContact.NOTHING).applied();
    }
}
