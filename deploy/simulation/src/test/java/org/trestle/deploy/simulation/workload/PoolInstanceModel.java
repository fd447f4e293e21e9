package org.trestle.deploy.simulation.workload;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/**
 * One instance of a pool: a minimal room service that keeps its calls in memory, and signs what it sends with the name of its stream.
 * The addresses of a {@link RoomServiceModel} and a {@link PhoneServiceModel} have their own prefixes.
 */
public final class PoolInstanceModel implements ModelProgram.Service {
    static final String SIGNATURE = "urn:trestle:test:signature";

    private final World world;
    private final PoolWorkload workload;
    private final DomainJid domain;
    private final ModelProgram program;
    private final RoomServiceModel rooms;
    private final PhoneServiceModel phone;

    /** The occupants' addresses, by call and user. They outlast a stream unless the program crashes. */
    private final Map<Jid, Map<Jid, Jid>> calls = new LinkedHashMap<>();

    private final Set<String> openRequests = new LinkedHashSet<>();
    private Consumer<Stanza> output = stanza -> {};
    private int streams;

    /** The requests of this stream that were open when a fault began. Each may still get its answer. */
    private final Set<String> interruptedRequests = new HashSet<>();

    private int requests;
    private int joins;
    private int failures;
    private boolean isDisturbed;
    private boolean hasFailed;

    PoolInstanceModel(
            World world,
            SimCluster cluster,
            PoolWorkload workload,
            String name,
            DomainJid domain,
            ProgramHabits habits,
            Map<Jid, RoomServiceModel.Settings> storage) {
        this.world = world;
        this.workload = workload;
        this.domain = domain;
        rooms = new RoomServiceModel(storage, stanza -> output.accept(stanza));
        phone = new PhoneServiceModel(stanza -> output.accept(stanza));
        program = new ModelProgram(world, cluster, name, domain, habits, this);
    }

    public ModelProgram program() {
        return program;
    }

    public RoomServiceModel rooms() {
        return rooms;
    }

    PhoneServiceModel phone() {
        return phone;
    }

    public String name() {
        return program.name();
    }

    public String stream() {
        return name() + "-" + streams;
    }

    public int joins() {
        return joins;
    }

    public boolean isWorking() {
        return program.isWorking();
    }

    /** Records whether the scenario has given the cluster a reason to take this instance's calls away. */
    public void setDisturbed(boolean disturbed) {
        isDisturbed = disturbed;
        hasFailed &= disturbed;
        interruptedRequests.addAll(openRequests);
        openRequests.clear();
    }

    /** Records a disturbance that is not planned. Unlike a drain, it may end calls and cause refusals. */
    public void setFailed() {
        setDisturbed(true);
        hasFailed = true;
        failures++;
    }

    boolean hasFailed() {
        return hasFailed;
    }

    int failures() {
        return failures;
    }

    boolean isDisturbed() {
        return isDisturbed;
    }

    public void crash() {
        calls.clear();
        rooms.crash();
        phone.crash();
        program.crash();
    }

    Set<Jid> occupantsOf(Jid call) {
        return calls.getOrDefault(call, Map.of()).keySet();
    }

    Set<String> openRequests() {
        return openRequests;
    }

    @Override
    public void onOnline(Consumer<Stanza> next) {
        output = next;
        streams++;
        openRequests.clear();
        interruptedRequests.clear();
    }

    @Override
    public void handle(Stanza stanza) {
        String address = stanza.to().toString();
        if (address.startsWith(RoomServiceModel.PREFIX)) {
            rooms.handle(stanza);
        } else if (address.startsWith(PhoneServiceModel.PREFIX)) {
            phone.handle(stanza);
        } else {
            handleInCall(stanza);
        }
    }

    private void handleInCall(Stanza stanza) {
        Jid user = stanza.from();
        Jid call = stanza.to().bare();
        Map<Jid, Jid> occupants = calls.computeIfAbsent(call, first -> new LinkedHashMap<>());
        if (stanza instanceof Iq answer) {
            if (!openRequests.remove(answer.id()) && !interruptedRequests.remove(answer.id()) && !isDisturbed) {
                world.fail(
                        "AskerRule: " + stream() + " has got the answer " + answer.id() + ", which it does not expect");
            }
        } else if (stanza.isError()) {
            world.trace(() -> stream() + " ignores an error");
        } else if (stanza instanceof Message message) {
            if (occupants.containsKey(user)) {
                send(message.id(), occupants.get(user), user);
            } else {
                output.accept(
                        StanzaError.of(StanzaError.Condition.NOT_ACCEPTABLE).error(message));
            }
        } else if (((Presence) stanza).type() == Presence.Type.AVAILABLE) {
            joins++;
            workload.onJoin(this, call, user);
            occupants.put(user, stanza.to());
            announce(Presence.Type.AVAILABLE, user, occupants);
        } else if (occupants.containsKey(user)) {
            announce(Presence.Type.UNAVAILABLE, user, occupants);
            occupants.remove(user);
        }
    }

    private void announce(Presence.Type type, Jid subject, Map<Jid, Jid> occupants) {
        for (Jid each : occupants.keySet()) {
            Element user = Element.parse("<x xmlns='http://jabber.org/protocol/muc#user'>"
                    + (each.equals(subject) ? "<status code='110'/>" : "") + "</x>");
            output.accept(Presence.of(type, occupants.get(subject), each, user, signature()));
        }
    }

    private Element signature() {
        return Element.of("by", SIGNATURE).attribute("stream", stream()).build();
    }

    private void send(String id, Jid from, Jid to) {
        output.accept(new Message(Message.Type.GROUPCHAT, to, from, id, null, Payload.of(signature())));
    }

    /** Sends what a timer would: a notice to every occupant, and a request from the domain. All instances use the same IDs. */
    void speak(Jid asked) {
        if (isWorking()) {
            calls.forEach((call, occupants) -> occupants.keySet().forEach(user -> send("notice", call, user)));
            if (!isDisturbed) {
                String id = "request." + ++requests;
                openRequests.add(id);
                output.accept(Iq.of(
                        Iq.Type.GET,
                        domain,
                        asked,
                        id,
                        Element.of("ping", "urn:xmpp:ping").build()));
            }
        }
    }
}
