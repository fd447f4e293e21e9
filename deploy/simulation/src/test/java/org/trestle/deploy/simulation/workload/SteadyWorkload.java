package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.trestle.base.loop.ConnectionPlacement;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;

/** Resumable clients in rooms, and a call bridge, which send one kind of stanza at a fixed rate. */
public final class SteadyWorkload {
    private static final int CLIENTS = 60;
    private static final List<String> USERS = List.of("alice", "bob", "carol", "dave", "erin", "frank");

    public enum Kind {
        ROOM_MESSAGE,
        ROOM_PRESENCE,
        ARCHIVED_MESSAGE,
        DIRECT_MESSAGE,
        BROADCAST_PRESENCE,
        BRIDGE_REQUEST
    }

    private final World world;
    private final SimCluster cluster;
    private final int rooms;
    private final List<Client> clients = new ArrayList<>();
    private final Component bridge;
    private int sent;

    /** Forms the cluster, and advances the time until all peers have logged in. */
    public SteadyWorkload(World world, SimCluster cluster, int roomSize) {
        this.world = world;
        this.cluster = cluster;
        this.rooms = CLIENTS / roomSize;
        cluster.form(USERS, Component.NAME, Component.SECRET, false);
        await(() -> cluster.nodes().stream().allMatch(node -> node.hasStandbyFor(Duration.ofMillis(100))));
        for (int i = 0; i < CLIENTS; i++) {
            Client.Login login = new Client.Login("r" + i, " resume='true'", true);
            Client client = Client.unrecorded(world, cluster, USERS.get(i / 10), login, roomOf(i));
            clients.add(client);
            start(client, cluster.nodes().get(i % 7 % cluster.nodes().size()));
        }
        History unread = new History(world);
        bridge = new Component(world, unread, cluster, new Inbox(unread));
        start(bridge, cluster.nodes().get(0));
    }

    /** Gives each further event loop a silent session, as a peak of the load leaves them behind. */
    public void occupyAllLoops() {
        for (SimNode node : cluster.nodes()) {
            int loops = node.host().loops().size();
            for (int i = 0; i < loops; i++) {
                node.host().placement().place(1_000 * ConnectionPlacement.CLIENT_WEIGHT);
            }
            for (int i = 0; i < loops; i++) {
                Client.Login login = new Client.Login(node + "-" + i, " resume='true'", false);
                start(Client.unrecorded(world, cluster, USERS.get(i % USERS.size()), login, null), node);
            }
        }
    }

    private void start(StreamPeer peer, SimNode node) {
        peer.connectTo(node);
        await(peer::isSettled);
    }

    private String roomOf(int client) {
        return "room" + client % rooms + "@conference." + cluster.domain();
    }

    /** Sends the stanzas, and advances the time until the server has acknowledged them. */
    public void send(Kind kind, int count, Duration interval) {
        for (int i = 0; i < count; i++) {
            send(kind);
            world.timers().advance(interval);
        }
        clients.forEach(Client::probe);
        await(() -> clients.stream().allMatch(Client::isSettled));
    }

    /** The senders and recipients do not depend on the seed, so that two runs carry the same stanzas. */
    private void send(Kind kind) {
        int sender = ++sent * 17 % CLIENTS;
        Client from = clients.get(sender);
        String to = clients.get((sender + 23) % CLIENTS).address();
        switch (kind) {
            case ROOM_MESSAGE -> from.send(message(roomOf(sender), "groupchat", ""), null);
            case ROOM_PRESENCE ->
                from.send(
                        "<presence to='" + roomOf(sender) + "/" + from.name + "'><status>" + sent
                                + "</status></presence>",
                        null);
            case ARCHIVED_MESSAGE -> from.send(message(to, "chat", ""), null);
            case DIRECT_MESSAGE -> from.send(message(to, "chat", Workload.NO_STORE), null);
            case BROADCAST_PRESENCE -> from.setStatus("status " + sent);
            case BRIDGE_REQUEST ->
                bridge.send(
                        "<iq type='set' id='q" + sent + "' from='" + bridge.address() + "' to='" + to
                                + "'><mute xmlns='urn:example'/></iq>",
                        null);
        }
    }

    private String message(String to, String type, String hint) {
        return "<message to='" + to + "' type='" + type + "' id='s" + sent + "'><body>hello</body>" + hint
                + "</message>";
    }

    private void await(BooleanSupplier condition) {
        for (int second = 0; !world.timers().advanceUntil(condition, Duration.ofSeconds(1)); second++) {
            if (second == 10) {
                throw new IllegalStateException("the peers have not settled");
            }
            clients.forEach(Client::probe);
        }
    }
}
