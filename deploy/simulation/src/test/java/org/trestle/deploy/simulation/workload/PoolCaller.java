package org.trestle.deploy.simulation.workload;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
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

/** A session that sends joins and requests to a pool, and matches the answers to them. */
final class PoolCaller {
    private final ConnectorHost host;

    /** The handlers of the answers, by the ID of a request or the address of an occupant. */
    private final Map<String, Consumer<Stanza>> awaited = new HashMap<>();

    private final Set<Jid> invitations = new HashSet<>();
    private int serial;

    PoolCaller(World world, SimCluster cluster, String user, String device, Consumer<Iq> onRequest) {
        String name = user + "." + device;
        host = new ConnectorHost(
                world, cluster, name, Jid.of(user + "@" + cluster.domain() + "/" + name), (term, stanza) -> {
                    if (stanza instanceof Iq iq && iq.isRequest()) {
                        onRequest.accept(iq);
                    } else if (stanza instanceof Message && !stanza.isError()) {
                        if (stanza.children().toString().contains("<invite")) {
                            invitations.add(stanza.from());
                        }
                    } else {
                        Consumer<Stanza> handler = awaited.remove(
                                stanza instanceof Iq
                                        ? stanza.id()
                                        : stanza.from().toString());
                        if (handler != null) {
                            handler.accept(stanza);
                        }
                    }
                });
        host.start();
    }

    Jid address() {
        return host.address();
    }

    boolean isOnline() {
        return host.term() != null;
    }

    void request(Jid to, Element payload, Consumer<Stanza> onAnswer) {
        String id = "request." + ++serial;
        awaited.put(id, onAnswer);
        host.send(term -> Iq.of(Iq.Type.SET, address(), to, id, payload));
    }

    /** Joins with a new nickname, and returns the occupant's address. */
    Jid join(Jid room, String password, Consumer<Stanza> onAnswer) {
        Jid seat = Jid.of(room + "/" + host.name() + "." + ++serial);
        Element.Builder request = Element.of("x", RoomServiceModel.MUC);
        if (!password.isEmpty()) {
            request.child("password", password);
        }
        awaited.put(seat.toString(), onAnswer);
        host.send(term -> Presence.of(Presence.Type.AVAILABLE, address(), seat, request.build()));
        return seat;
    }

    void invite(Jid room, PoolCaller user) {
        Element invitation = Element.parse(
                "<x xmlns='%s#user'><invite to='%s'/></x>".formatted(RoomServiceModel.MUC, user.address()));
        host.send(term -> new Message(Message.Type.NORMAL, room, address(), null, null, Payload.of(invitation)));
    }

    /** Returns whether a room has invited this session since the last call. */
    boolean takeInvitation(Jid room) {
        return invitations.remove(room);
    }

    void sendPresence(Presence.Type type, Jid to) {
        host.send(term -> Presence.of(type, address(), to));
    }

    static boolean admits(@Nullable Stanza answer) {
        return answer instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE;
    }
}
