package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** Two instances of one call bridge, which exchange messages with a user whenever they believe that they are active. */
public final class InstanceWorkload {
    private record Sent(ConnectorHost.Term sender, long nanos) {}

    private final World world;
    private final ConnectorHost user;
    private final List<ConnectorHost> instances;
    private final Map<String, Sent> sent = new HashMap<>();
    private final Map<String, Sent> undelivered = new HashMap<>();

    /** For each term, when the latest message was sent that has passed between it and the user. */
    private final Map<ConnectorHost.Term, Long> effectiveNanos = new LinkedHashMap<>();

    /** The pairs of an instance's term and the user's for which presence has been sent. */
    private final Set<List<ConnectorHost.Term>> announced = new HashSet<>();

    private final List<Presence.Type> presence = new ArrayList<>();

    /** The user's requests that have neither an answer nor an error. */
    private final Map<String, Sent> unanswered = new HashMap<>();

    private int requests;
    private ConnectorHost.@Nullable Term lastHeard;

    public InstanceWorkload(World world, SimCluster cluster, boolean isComponent) {
        this.world = world;
        Jid bridge = Jid.of(
                isComponent
                        ? Component.NAME + "." + cluster.domain()
                        : Workload.CONNECTOR + "@" + cluster.domain() + "/focus");
        user = new ConnectorHost(
                world,
                cluster,
                "user",
                Jid.of("dave@" + cluster.domain() + "/desk"),
                (term, stanza) -> received(null, stanza));
        instances = Stream.of("first", "second")
                .map(name -> new ConnectorHost(world, cluster, name, bridge, this::received))
                .toList();
        user.start();
        talk();
    }

    public List<ConnectorHost> instances() {
        return instances;
    }

    public String address() {
        return instances.get(0).address().toString();
    }

    /** Returns the presence that the user has received from the bridge. */
    public List<Presence.Type> presence() {
        return List.copyOf(presence);
    }

    /** Returns the IDs of the messages from this period that have not arrived. */
    public List<String> undelivered(long fromNanos, long toNanos) {
        return undelivered.keySet().stream()
                .filter(id -> sent.get(id).nanos >= fromNanos && sent.get(id).nanos <= toNanos)
                .toList();
    }

    /** Returns whether a message that was sent after this time has passed between an instance and the user. */
    public boolean hasWorkedSince(ConnectorHost instance, long nanos) {
        return effectiveNanos.getOrDefault(instance.term(), 0L) > nanos;
    }

    /** Returns the IDs of the unanswered requests that the user's present session has sent before this time. */
    public List<String> unanswered(long beforeNanos) {
        return unanswered.keySet().stream()
                .filter(id -> unanswered.get(id).sender == user.term() && unanswered.get(id).nanos < beforeNanos)
                .toList();
    }

    private Stanza request(ConnectorHost.Term term) {
        String id = "request." + ++requests;
        unanswered.put(id, new Sent(term, world.nanos()));
        return Iq.of(
                Iq.Type.GET,
                user.address(),
                instances.get(0).address(),
                id,
                Element.of("ping", "urn:xmpp:ping").build());
    }

    private void talk() {
        user.send(this::request);
        user.send(term -> message(term, user, instances.get(0)));
        for (ConnectorHost instance : instances) {
            instance.send(term -> user.term() != null && announced.add(List.of(term, user.term()))
                    ? Presence.of(Presence.Type.AVAILABLE, instance.address(), user.address())
                    : message(term, instance, user));
        }
        world.after(20, 400, this::talk);
    }

    private Stanza message(ConnectorHost.Term term, ConnectorHost from, ConnectorHost to) {
        String id = term.name() + "." + sent.size();
        sent.put(id, new Sent(term, world.nanos()));
        undelivered.put(id, sent.get(id));
        return new Message(Message.Type.HEADLINE, to.address(), from.address(), id, null, Payload.EMPTY);
    }

    /** @param recipient null for the user */
    private void received(ConnectorHost.@Nullable Term recipient, Stanza stanza) {
        if (stanza instanceof Presence update && recipient == null) {
            presence.add(update.type());
        }
        if (recipient == null) {
            unanswered.remove(stanza.id());
        }
        Sent message = sent.get(stanza.id());
        if (message == null || stanza.isError()) {
            return;
        }
        undelivered.remove(stanza.id());
        ConnectorHost.Term term = recipient == null ? message.sender : recipient;
        if (recipient == null) {
            if (lastHeard != null && lastHeard.sinceNanos() > term.sinceNanos()) {
                world.fail("SuccessionRule: " + stanza.id() + " has arrived after a message of " + lastHeard);
            }
            lastHeard = term;
        }
        effectiveNanos.merge(term, message.nanos, Math::max);
        effectiveNanos.forEach((other, nanos) -> {
            if (other != term && nanos > term.sinceNanos() && message.nanos > other.sinceNanos()) {
                world.fail("OneActiveInstanceRule: " + term + " and " + other + " are both active, as " + stanza.id()
                        + " shows");
            }
        });
    }
}
