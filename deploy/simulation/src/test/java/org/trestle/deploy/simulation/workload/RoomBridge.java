package org.trestle.deploy.simulation.workload;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.StartTag;
import org.trestle.server.SimulatedServer;

/** One process of a direct bridge. It keeps one call in memory, and has the habits of an ordinary library. */
public final class RoomBridge extends StreamPeer {
    public enum Reconnection {
        ANY_NODE,
        /** Whack tries its one address every 5 s. */
        ONE_ADDRESS,
        /** Twisted waits 2.7 times longer after each attempt at its one address. */
        BACKOFF
    }

    public enum SelfPing {
        CHECKED,
        FORWARDED,
        /** Whack answers every ping itself. */
        ALWAYS_ANSWERED,
        IGNORED
    }

    private final Reconnection reconnection;
    private final SelfPing selfPing;
    private final SimNode home;

    /** The occupants' addresses, by those of their users. */
    private final Map<String, String> occupants = new LinkedHashMap<>();

    private int failures;
    private boolean hasGivenUpConnection;

    RoomBridge(World world, SimCluster cluster, Reconnection reconnection, SelfPing selfPing, SimNode home) {
        super(world, new History(world), cluster, Component.NAME);
        this.reconnection = reconnection;
        this.selfPing = selfPing;
        this.home = home;
    }

    boolean has(String user) {
        return occupants.containsKey(user);
    }

    /** Returns whether the bridge has closed a silent connection since the last call, which looks like the end of its program. */
    boolean takeGivenUpConnection() {
        boolean before = hasGivenUpConnection;
        hasGivenUpConnection = false;
        return before;
    }

    @Override
    String address() {
        return name + "." + cluster.domain();
    }

    @Override
    SimNode nextNode() {
        return reconnection == Reconnection.ANY_NODE ? super.nextNode() : home;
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
    void disconnected(String reason) {
        hasGivenUpConnection |= reason.equals("timeout") && !node().host().isDead();
        failures++;
        delayReconnection(
                switch (reconnection) {
                    case ANY_NODE -> 0;
                    case ONE_ADDRESS -> 5_000;
                    case BACKOFF -> (int) (1_000 * Math.pow(Math.E, failures));
                });
    }

    @Override
    void element(Element stanza) {
        String type = Objects.requireNonNullElse(stanza.attribute("type"), "");
        String user = stanza.attribute("from");
        switch (stanza.name()) {
            case "handshake" -> {
                online = true;
                failures = 0;
            }
            case "presence" -> {
                if (type.isEmpty()) {
                    occupants.put(user, stanza.attribute("to"));
                    announce(user, "");
                } else if (type.equals("unavailable") && has(user)) {
                    announce(user, " type='unavailable'");
                    occupants.remove(user);
                }
            }
            case "message" -> {
                if (type.equals("groupchat") && !has(user)) {
                    answer(stanza, false);
                }
            }
            default -> {
                if (type.equals("get") && selfPing == SelfPing.FORWARDED && has(user)) {
                    write("<iq type='get'" + backTo(stanza) + "><ping xmlns='urn:xmpp:ping'/></iq>");
                } else if (type.equals("get") && selfPing != SelfPing.IGNORED) {
                    answer(stanza, has(user) || selfPing == SelfPing.ALWAYS_ANSWERED);
                }
            }
        }
    }

    private void announce(String user, String type) {
        for (String each : occupants.keySet()) {
            write("<presence" + type + " from='" + occupants.get(user) + "' to='" + each + "'>"
                    + "<x xmlns='http://jabber.org/protocol/muc#user'>"
                    + (each.equals(user) ? "<status code='110'/>" : "") + "</x></presence>");
        }
    }

    private void answer(Element request, boolean isAccepted) {
        String error = "<error type='cancel'><not-acceptable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>";
        write("<" + request.name() + " type='" + (isAccepted ? "result" : "error") + "'" + backTo(request) + ">"
                + (isAccepted ? "" : error) + "</" + request.name() + ">");
    }

    private static String backTo(Element request) {
        return " id='" + request.attribute("id") + "' from='" + request.attribute("to") + "' to='"
                + request.attribute("from") + "'";
    }

    @Override
    void send(String xml, History.@Nullable Sent sent) {
        write(xml);
    }

    @Override
    void probe() {
        write("<iq type='get' id='ping' from='" + address() + "' to='" + cluster.domain()
                + "'><ping xmlns='urn:xmpp:ping'/></iq>");
        expectInput();
    }

    @Override
    long timeoutMillis() {
        return Component.TIMEOUT_MILLIS;
    }
}
