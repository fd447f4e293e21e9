package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.handover.CallParticipants;

/** Users who join and leave the call of a {@link RoomBridge}. One of them stays, and only listens if the bridge answers self-pings. */
public final class AgreementWorkload {
    private final World world;
    private final SimCluster cluster;
    private final RoomBridge.Reconnection reconnection;
    private final RoomBridge.SelfPing selfPing;
    private final SimNode home;
    private final String call;
    private final List<Caller> callers = new ArrayList<>();
    private RoomBridge bridge;
    private boolean isChanging;
    private int removals;

    public AgreementWorkload(
            World world, SimCluster cluster, RoomBridge.Reconnection reconnection, RoomBridge.SelfPing selfPing) {
        this.world = world;
        this.cluster = cluster;
        this.reconnection = reconnection;
        this.selfPing = selfPing;
        home = world.any(cluster.nodes());
        startProgram();
        call = "call@" + bridge.address();
        List.of("alice", "bob", "carol", "dave").forEach(user -> callers.add(new Caller(user)));
    }

    /** Starts a process that knows no call, and returns the task that ends the previous one without closing its stream. */
    public Runnable startProgram() {
        RoomBridge previous = bridge;
        bridge = new RoomBridge(world, cluster, reconnection, selfPing, home);
        bridge.start();
        return () -> previous.quit("");
    }

    /** Makes the program lose its connection without notice, as if its host were cut off, or lets it return. */
    public void cutOffBridge(boolean on) {
        if (on) {
            bridge.disconnect("cut off", false);
        }
        bridge.stayAway(on);
    }

    public SimNode nodeOfBridge() {
        return bridge.node();
    }

    public boolean isEverybodyServed() {
        return bridge.isServed() && callers.stream().allMatch(each -> each.client.isServed());
    }

    /** Sets whether users join and leave. */
    public void change(boolean on) {
        isChanging = on;
    }

    public boolean isAnybodyInside() {
        return callers.stream().anyMatch(Caller::isInside);
    }

    /** Returns how many users the cluster has removed since the last call, although the bridge has not closed a connection. */
    public int takeRemovals() {
        int before = bridge.takeGivenUpConnection() ? 0 : removals;
        removals = 0;
        return before;
    }

    /** Describes the users about whom the three sides disagree. */
    public List<String> disagreements() {
        Set<Jid> counted =
                CallParticipants.of(home.member(), bridge.address()).byCall().getOrDefault(Jid.of(call), Set.of());
        List<String> found = new ArrayList<>();
        for (Caller each : callers) {
            String user = each.client.address();
            boolean isCounted = counted.contains(Jid.of(user));
            if (each.isInside() != bridge.has(user) || each.isInside() != isCounted) {
                found.add(user + " is inside for itself: " + each.isInside() + ", for the bridge: " + bridge.has(user)
                        + ", for the cluster: " + isCounted);
            }
        }
        return found;
    }

    private final class Caller {
        private final Client client;
        private final String occupant;
        private final boolean isRegular = callers.isEmpty();

        /** The picture of the session that has been confirmed, or has asked. A new session has another one. */
        private Picture confirmed;

        private Picture asking;
        private boolean hasLeft;

        Caller(String user) {
            client = Client.unrecorded(world, cluster, user, new Client.Login("call", " resume='true'", true), null);
            occupant = call + "/" + user;
            client.observeInsteadOfCopies(this::receive);
            client.start();
            act();
        }

        boolean isInside() {
            return confirmed == client.picture;
        }

        /** A plain connection can lose a join or its answer, so a client repeats an unanswered one. */
        private void act() {
            boolean isAsking = asking == client.picture;
            if (!client.isSettled()) {
                world.trace(() -> client.name + " waits for its connection");
            } else if (isAsking || (isChanging && !isInside())) {
                asking = client.picture;
                hasLeft = false;
                client.send(
                        "<presence to='" + occupant + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>", null);
            } else if (isInside() && isChanging && !isRegular && world.chance(30)) {
                confirmed = null;
                hasLeft = true;
                client.send("<presence type='unavailable' to='" + occupant + "'/>", null);
            } else if (isInside() && !(isRegular && answersSelfPings())) {
                client.send("<message type='groupchat' id='m' to='" + call + "'><body>hello</body></message>", null);
            }
            world.after(2_000, 6_000, this::act);
        }

        private boolean answersSelfPings() {
            return selfPing == RoomBridge.SelfPing.CHECKED || selfPing == RoomBridge.SelfPing.FORWARDED;
        }

        private void receive(Element stanza) {
            String id = stanza.attribute("id");
            if (id != null && id.startsWith("call-check-")) {
                world.fail("AgreementRule: " + client.name + " has received a check of the server: " + stanza);
            }
            if (!stanza.name().equals("presence") || !occupant.equals(stanza.attribute("from"))) {
                return;
            }
            String type = stanza.attribute("type");
            String text = stanza.toString();
            if (type == null && !hasLeft) {
                confirmed = client.picture;
                asking = null;
            } else if ("error".equals(type)) {
                asking = null;
            } else if (type != null && text.contains("code='110'")) {
                removals += isInside() && text.contains("code='333'") ? 1 : 0;
                asking = isInside() ? null : asking;
                confirmed = null;
            }
        }
    }
}
