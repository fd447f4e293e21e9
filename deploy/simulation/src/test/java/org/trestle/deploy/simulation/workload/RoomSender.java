package org.trestle.deploy.simulation.workload;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** A program behind a connector that sends stanzas to a room of its own, and measures the time until their echoes. */
public final class RoomSender {
    private record Sent(String id, long millis) {}

    private final World world;
    private final ConnectorHost host;
    private final Jid occupant;
    private final Queue<Sent> unanswered = new ArrayDeque<>();
    private int sent;
    private long longestMillis;

    public RoomSender(World world, SimCluster cluster, String name, Jid address) {
        this.world = world;
        occupant = Jid.of(name + "@conference." + cluster.domain() + "/" + name);
        host = new ConnectorHost(world, cluster, name, address, (term, stanza) -> received(stanza));
        host.start();
    }

    public boolean isConnected() {
        return host.term() != null;
    }

    /** Joins the room, or changes the presence in it. */
    public void sendPresence() {
        String id = nextId();
        host.send(term -> Presence.of(Presence.Type.AVAILABLE, host.address(), occupant, text("status", id)));
    }

    public void sendMessage() {
        String id = nextId();
        host.send(term -> Message.of(Message.Type.GROUPCHAT, host.address(), occupant.bare(), text("body", id)));
    }

    private static Element text(String name, String id) {
        return Element.of(name, Namespaces.CLIENT).text(id).build();
    }

    private String nextId() {
        String id = "stanza-" + ++sent + ".";
        unanswered.add(new Sent(id, world.millis()));
        return id;
    }

    private void received(Stanza stanza) {
        String payload = new String(stanza.payload(), StandardCharsets.UTF_8);
        if (stanza.isError()) {
            world.fail("a stanza of " + host.name() + " was returned: " + payload);
        } else if (!unanswered.isEmpty() && payload.contains(unanswered.element().id)) {
            longestMillis = longestWaitMillis();
            unanswered.remove();
        }
    }

    public int unanswered() {
        return unanswered.size();
    }

    /** Returns the number of echoes, as far as they have arrived in order. */
    public int answered() {
        return sent - unanswered.size();
    }

    public long longestWaitMillis() {
        return Math.max(longestMillis, unanswered.isEmpty() ? 0 : world.millis() - unanswered.element().millis);
    }

    /** Returns whether the connector still has its first session on its first connection. */
    public boolean hasStayed() {
        return isConnected() && host.term().name().endsWith("-1") && host.failovers() == 0;
    }

    @Override
    public String toString() {
        return host.name();
    }
}
