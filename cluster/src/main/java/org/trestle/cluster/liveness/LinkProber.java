package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Tests whether full-sized packets reach each member and come back, which heartbeats and pings are too small to show.
 * The probes have their own connections on the control thread, so a lost one blocks no heartbeat, and client work delays
 * none. Time is counted in ping rounds, so that a pause of this process does not count. Confined to the control executor.
 */
final class LinkProber {
    static final String SUBJECT = "link-probe";

    private static final int ROUNDS_PER_PROBE = 2;
    private static final int IDLE_ROUNDS_PER_PROBE = 4;

    private static final class Link {
        boolean inFlight;
        boolean unanswered;
        Duration failingFor = Duration.ZERO;
    }

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final Duration timeout;
    private final Executor loop;
    private final Map<NodeId, Link> links = new TreeMap<>();
    private int rounds;

    LinkProber(PeerTransport transport, MemberEpochView members, Duration timeout, Executor loop) {
        this.transport = transport;
        this.members = members;
        this.timeout = timeout;
        this.loop = loop;
        transport.handle(SUBJECT, (from, body) -> CompletableFuture.completedFuture(body));
    }

    void round(Duration interval) {
        Collection<NodeId> all = members.members();
        links.keySet().retainAll(all);
        boolean isDue = rounds++ % (members.isIdle() ? IDLE_ROUNDS_PER_PROBE : ROUNDS_PER_PROBE) == 0;
        for (NodeId member : all) {
            if (!member.equals(transport.self())) {
                Link link = links.computeIfAbsent(member, first -> new Link());
                if (link.unanswered) {
                    link.failingFor = link.failingFor.plus(interval);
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
                .requestBulk(member, SUBJECT, new byte[transport.maxPacketBytes()], timeout)
                .whenComplete((echo, failure) -> loop.execute(() -> {
                    link.inFlight = false;
                    if (failure == null) {
                        link.unanswered = false;
                        link.failingFor = Duration.ZERO;
                    }
                }));
    }

    /** Returns the members whose answer is overdue, each with the time since its first unanswered probe. */
    Map<NodeId, Duration> failing() {
        Map<NodeId, Duration> failing = new TreeMap<>();
        links.forEach((member, link) -> {
            if (!link.failingFor.isZero()) {
                failing.put(member, link.failingFor);
            }
        });
        return failing;
    }
}
