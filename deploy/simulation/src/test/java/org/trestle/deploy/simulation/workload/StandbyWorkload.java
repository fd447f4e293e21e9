package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Namespaces;

/** A user who sends messages to a component, whose instances are {@link ModelProgram}s. */
public final class StandbyWorkload {
    /** The reply of an instance to a message that was sent at {@code sentNanos}. */
    public record Reply(String instance, long sentNanos) {}

    private final World world;
    private final SimCluster cluster;
    private final ProgramHabits habits;
    private final DomainJid domain;
    private final ConnectorHost user;
    private final Map<String, Long> sentNanos = new LinkedHashMap<>();
    private final List<String> unanswered = new ArrayList<>();
    private final List<Reply> replies = new ArrayList<>();
    private int errors;

    public StandbyWorkload(World world, SimCluster cluster, ProgramHabits habits) {
        this.world = world;
        this.cluster = cluster;
        this.habits = habits;
        cluster.form(List.of("dave"), Component.NAME, Component.SECRET, false);
        domain = DomainJid.of(Component.NAME + "." + cluster.domain());
        user = new ConnectorHost(
                world,
                cluster,
                "user",
                Jid.of("dave@" + cluster.domain() + "/desk"),
                (term, stanza) -> received(stanza));
        user.start();
        talk();
    }

    public String address() {
        return domain.domain();
    }

    public ModelProgram startInstance(String name) {
        return new ModelProgram(world, cluster, name, domain, habits, null);
    }

    public List<Reply> replies() {
        return replies;
    }

    public int errors() {
        return errors;
    }

    /** Returns the IDs of the messages from this period that have neither a reply nor an error. */
    public List<String> unanswered(long fromNanos, long toNanos) {
        return unanswered.stream()
                .filter(id -> sentNanos.get(id) >= fromNanos && sentNanos.get(id) <= toNanos)
                .toList();
    }

    /** Sends slowly enough for the program to catch up after an outage. */
    private void talk() {
        send();
        world.timers().after(habits.perStanza().multipliedBy(4).plusSeconds(1), this::talk);
    }

    public void send() {
        user.send(term -> {
            String id = "message." + sentNanos.size();
            sentNanos.put(id, world.nanos());
            unanswered.add(id);
            return new Message(Message.Type.NORMAL, domain, user.address(), id, null, Payload.EMPTY);
        });
    }

    private void received(Stanza stanza) {
        if (stanza instanceof Message && sentNanos.containsKey(stanza.id())) {
            unanswered.remove(stanza.id());
            if (stanza.isError()) {
                errors++;
            } else {
                replies.add(new Reply(stanza.child("body", Namespaces.CLIENT).text(), sentNanos.get(stanza.id())));
            }
        }
    }
}
