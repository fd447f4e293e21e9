package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;

/** The instances of a bridge write to a gateway behind a connector, so that their messages wait while its host is cut off. */
public final class AbsentGatewayWorkload {
    private static final String ID_PREFIX = "waiting.";

    private static final class Sent {
        final ConnectorHost.Term sender;
        final long nanos;
        boolean hasArrived;

        Sent(ConnectorHost.Term sender, long nanos) {
            this.sender = sender;
            this.nanos = nanos;
        }
    }

    private final World world;
    private final List<ConnectorHost> instances;
    private final ConnectorHost gateway;
    private final List<Sent> sent = new ArrayList<>();
    private int latest = -1;
    private boolean isSending;

    public AbsentGatewayWorkload(World world, SimCluster cluster, List<ConnectorHost> instances) {
        this.world = world;
        this.instances = instances;
        cluster.addComponent(SlowRecipient.GATEWAY_LABEL, Component.SECRET, true);
        gateway = new ConnectorHost(
                world,
                cluster,
                "gateway",
                Jid.of(SlowRecipient.GATEWAY_LABEL + "." + cluster.domain()),
                (term, stanza) -> received(stanza));
        gateway.start();
    }

    public ConnectorHost gateway() {
        return gateway;
    }

    public void start() {
        isSending = true;
        write();
    }

    public void stop() {
        isSending = false;
    }

    private void write() {
        if (isSending) {
            for (ConnectorHost instance : instances) {
                instance.send(term -> {
                    String id = ID_PREFIX + sent.size();
                    sent.add(new Sent(term, world.nanos()));
                    return new Message(
                            Message.Type.HEADLINE, gateway.address(), instance.address(), id, null, Payload.EMPTY);
                });
            }
            world.after(50, 400, this::write);
        }
    }

    /** Returns the numbers of the messages that an instance has sent in this period, and that have not arrived. */
    public List<Integer> undelivered(ConnectorHost.Term sender, long fromNanos, long toNanos) {
        List<Integer> numbers = new ArrayList<>();
        for (int number = 0; number < sent.size(); number++) {
            Sent each = sent.get(number);
            if (each.sender == sender && !each.hasArrived && each.nanos >= fromNanos && each.nanos <= toNanos) {
                numbers.add(number);
            }
        }
        return numbers;
    }

    private void received(Stanza stanza) {
        String id = stanza.id();
        if (id == null || !id.startsWith(ID_PREFIX)) {
            return;
        }
        int number = Integer.parseInt(id.substring(ID_PREFIX.length()));
        if (number <= latest) {
            world.fail("SuccessionRule: the gateway got " + id + " of " + sent.get(number).sender + " after "
                    + ID_PREFIX + latest);
        }
        latest = number;
        sent.get(number).hasArrived = true;
    }
}
