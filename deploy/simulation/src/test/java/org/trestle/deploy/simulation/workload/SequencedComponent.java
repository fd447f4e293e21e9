package org.trestle.deploy.simulation.workload;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.StartTag;
import org.trestle.server.SimulatedServer;

/**
 * A call bridge without a connector that numbers its stanzas with sequences, and resends the unacknowledged ones over its next
 * connection. It receives like a plain component, so nobody sends it numbered stanzas.
 */
final class SequencedComponent extends StreamPeer {
    static final String NAME = "sequenced";

    private static final String REQUEST_ID = "sequence-";

    /** The server refuses further requests. */
    private static final int MAX_PENDING_REQUESTS = 64;

    private record Outgoing(String xml, History.@Nullable Sent sent) {}

    private final Inbox inbox;
    private final Deque<Outgoing> unacknowledged = new ArrayDeque<>();
    private final AcknowledgementWaiters waiters = new AcknowledgementWaiters();
    private long acknowledged;
    private int pendingRequests;

    SequencedComponent(World world, History history, SimCluster cluster, Inbox inbox) {
        super(world, history, cluster, NAME);
        this.inbox = inbox;
    }

    @Override
    String address() {
        return NAME + "." + cluster.domain();
    }

    @Override
    SimSocket open(SimNode target) {
        return target.connect(SimulatedServer::acceptComponent);
    }

    @Override
    void connected() {
        write(Component.streamHeader(address()));
    }

    @Override
    void header(StartTag header) {
        write(Component.handshake(header));
    }

    @Override
    void element(Element element) {
        String id = Objects.requireNonNullElse(element.attribute("id"), "");
        if (element.name().equals("handshake")) {
            online = true;
            pendingRequests = 0;
            request(acknowledged);
            unacknowledged.forEach(stanza -> write(stanza.xml));
            probe();
        } else if (!id.startsWith(REQUEST_ID)) {
            inbox.receive(this, element);
        } else if ("result".equals(element.attribute("type"))) {
            pendingRequests--;
            acknowledge(Long.parseLong(id.substring(REQUEST_ID.length())));
        } else {
            world.fail(name + " received " + element);
        }
    }

    private void acknowledge(long count) {
        for (; acknowledged < count; acknowledged++) {
            History.Sent sent = unacknowledged.remove().sent;
            if (sent != null) {
                history.record(name, node(), EventType.ACKED, sent.to(), sent.number());
            }
        }
        waiters.acknowledge(acknowledged);
    }

    private void request(long count) {
        pendingRequests++;
        write("<iq type='set' id='" + REQUEST_ID + count
                + "'><sequence xmlns='urn:trestle:sequence:0' name='only' count='" + count + "'/></iq>");
    }

    @Override
    void send(String xml, History.@Nullable Sent sent) {
        own.send(xml);
        unacknowledged.add(new Outgoing(xml, sent));
        if (online) {
            write(xml);
        }
    }

    @Override
    void whenAcknowledged(Runnable task) {
        waiters.add(acknowledged + unacknowledged.size(), task);
        if (online) {
            probe();
        }
    }

    @Override
    void probe() {
        if (pendingRequests < MAX_PENDING_REQUESTS) {
            request(acknowledged + unacknowledged.size());
        }
        expectInput();
    }

    @Override
    boolean isSettled() {
        return online && unacknowledged.isEmpty();
    }

    @Override
    long timeoutMillis() {
        return Component.TIMEOUT_MILLIS;
    }
}
