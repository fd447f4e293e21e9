package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Tests whether full-sized packets reach each member and come back, which heartbeats and pings are too small to show.
 * A link also fails if the member's own probes stay away, because a firewall may let only one of the two connect.
 *
 * <p>The probes have their own connections on the control thread, so a lost one blocks no heartbeat, and client work delays
 * none. Time is counted in ping rounds, so that a pause of this process does not count. Confined to the control executor.
 */
final class LinkProber {
    private static final String SUBJECT = "link-probe";

    private static final int ROUNDS_PER_PROBE = 2;
    private static final int IDLE_ROUNDS_PER_PROBE = 4;

    private static final class Link {
        boolean inFlight;
        boolean unanswered;
        int roundsSinceProbed;
        Duration unansweredFor = Duration.ZERO;
        Duration probeOverdueFor = Duration.ZERO;
    }

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final LeaseTiming lease;
    private final Executor loop;
    private final Map<NodeId, Link> links = new TreeMap<>();
    private int rounds;

    LinkProber(PeerTransport transport, MemberEpochView members, LeaseTiming lease, Executor loop) {
        this.transport = transport;
        this.members = members;
        this.lease = lease;
        this.loop = loop;
        transport.handle(SUBJECT, (from, body) -> {
            loop.execute(() -> probedBy(from));
            return CompletableFuture.completedFuture(body);
        });
    }

    private void probedBy(NodeId member) {
        Link link = links.get(member);
        if (link != null) {
            link.roundsSinceProbed = 0;
            link.probeOverdueFor = Duration.ZERO;
        }
    }

    void round(Duration interval) {
        Collection<NodeId> all = members.members();
        links.keySet().retainAll(all);
        boolean isDue = rounds++ % (members.isIdle() ? IDLE_ROUNDS_PER_PROBE : ROUNDS_PER_PROBE) == 0;
        // The rounds of a node that serves are longer in an idle cluster, and may be twice as long as this node's.
        Duration expectedWithin = lease.ping()
                .multipliedBy(members.isIdle() ? IDLE_ROUNDS_PER_PROBE * Liveness.IDLE_PING_FACTOR : ROUNDS_PER_PROBE)
                .plus(interval);
        for (NodeId member : all) {
            if (!member.equals(transport.self())) {
                Link link = links.computeIfAbsent(member, first -> new Link());
                if (link.unanswered) {
                    link.unansweredFor = link.unansweredFor.plus(interval);
                }
                if (interval.multipliedBy(++link.roundsSinceProbed).compareTo(expectedWithin) > 0) {
                    link.probeOverdueFor = link.probeOverdueFor.plus(interval);
                }
                if (isDue && !link.inFlight) {
                    probe(member, link);
                }
            }
        }
    }

    private void probe(NodeId member, Link link) {
        link.inFlight = true;
        link.unanswered = true;
        transport
                .requestBulk(member, SUBJECT, new byte[transport.maxPacketBytes()], lease.lease())
                .whenComplete((echo, failure) -> loop.execute(() -> {
                    link.inFlight = false;
                    if (failure == null) {
                        link.unanswered = false;
                        link.unansweredFor = Duration.ZERO;
                    }
                }));
    }

    /** Returns whether the member's answer to this node's probe is overdue. */
    boolean isUnanswered(NodeId member) {
        Link link = links.get(member);
        return link != null && !link.unansweredFor.isZero();
    }

    /** Returns the members whose answer or own probe is overdue, and for how long. */
    Map<NodeId, Duration> failing() {
        Map<NodeId, Duration> failing = new TreeMap<>();
        links.forEach((member, link) -> {
            Duration time = Collections.max(List.of(link.unansweredFor, link.probeOverdueFor));
            if (!time.isZero()) {
                failing.put(member, time);
            }
        });
        return failing;
    }
}
