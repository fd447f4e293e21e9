package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;

/** The users and the call bridge, and the stanzas that they send. */
public final class Workload {
    public static final String BRIDGE = Component.NAME;

    public static final String ROOM = "room";

    /** The reason of a lost connection whose client had asked for a new session. */
    public static final String WHILE_BINDING = "while-binding";

    /** The client that sometimes logs in again instead of resuming. */
    static final String FORGETFUL = "dave.1";

    public static final String REMOTE_USER = "rita";

    // The prefixes of the stanzas' numbers.
    static final String ARCHIVED = "m";
    static final String UNARCHIVED = HistoryEvent.UNARCHIVED + "chat";
    static final String REQUEST = HistoryEvent.UNARCHIVED + "iq";
    static final String PRIVATE = HistoryEvent.UNARCHIVED + "private";

    private static final String NO_STORE = "<no-permanent-store xmlns='urn:xmpp:hints'/>";
    private static final int MAX_BURSTS = 16;

    private final World world;
    private final History history;
    private final SimCluster cluster;
    private final String room;
    private final List<Client> clients = new ArrayList<>();
    private final List<Peer> peers = new ArrayList<>();
    private final List<Consumer<Client>> kinds = new ArrayList<>();
    private Peer focus;
    private int bursts;
    private boolean sending;

    /** Forms the clusters, and logs the peers in. {@code remote} is another server, or null. */
    public Workload(
            World world, History history, SimCluster cluster, @Nullable SimCluster remote, boolean hasForgetfulClient) {
        this.world = world;
        this.history = history;
        this.cluster = cluster;
        this.room = ROOM + "@conference." + cluster.domain();
        Inbox inbox = new Inbox(history);
        cluster.form(List.of("alice", "bob", "carol", "dave"), Component.NAME, Component.SECRET);
        boolean hasRoom = world.chance(60);
        for (String name : List.of("alice", "bob", "carol")) {
            clients.add(new Client(world, history, cluster, name, hasRoom ? room : null, inbox, () -> resuming(name)));
        }
        if (hasForgetfulClient) {
            clients.add(new Client(world, history, cluster, FORGETFUL, null, inbox, () -> resuming(FORGETFUL)));
        }
        if (remote != null) {
            remote.form(List.of(REMOTE_USER), Component.NAME, Component.SECRET);
            clients.add(new Client(world, history, remote, REMOTE_USER, null, inbox, () -> {}));
        }
        peers.addAll(clients);
        if (world.chance(30)) {
            peers.add(new Component(world, history, cluster, inbox));
        }
        focus = peers.get(0);
        chooseKinds(hasRoom);
        world.timers().advance(Duration.ofMillis(20));
        peers.get(0).start();
        if (hasRoom) {
            clients.get(0)
                    .send(
                            "<iq type='set' id='unlock' to='" + room
                                    + "'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                                    + "<x xmlns='jabber:x:data' type='submit'/></query></iq>",
                            null);
            world.timers().advanceUntil(clients.get(0)::isSettled, Duration.ofSeconds(5));
        }
        peers.stream().skip(1).forEach(Peer::start);
    }

    /** Each run uses a random subset of the kinds of stanzas, so that some runs are dense in a rare combination. */
    private void chooseKinds(boolean hasRoom) {
        List<Consumer<Client>> all = new ArrayList<>(List.of(
                from -> message(from, ARCHIVED),
                from -> message(from, ARCHIVED),
                from -> message(from, UNARCHIVED),
                from -> message(from, UNARCHIVED),
                this::request,
                this::other));
        if (hasRoom) {
            all.addAll(List.of(this::groupMessage, this::groupMessage, this::privateMessage));
        }
        kinds.add(all.get(2 * world.random().nextInt(2)));
        all.stream().filter(kind -> world.chance(60)).forEach(kinds::add);
    }

    public void sendOnlyChatMessages() {
        kinds.clear();
        kinds.add(from -> message(from, ARCHIVED));
        kinds.add(from -> message(from, UNARCHIVED));
    }

    private Peer recipient(Peer from) {
        Peer to = world.chance(70) ? focus : world.any(peers);
        while (to == from || (from.cluster != cluster && to instanceof Component)) {
            to = world.any(peers);
        }
        return to;
    }

    private static String message(String to, String type, History.Sent sent, String extra) {
        return "<message to='" + to + "' type='" + type + "' id='" + sent.number() + "'" + extra + "<body>"
                + sent.number() + "</body></message>";
    }

    private void message(Client from, String kind) {
        Peer to = recipient(from);
        boolean isArchived = kind.equals(ARCHIVED) && to instanceof Client;
        History.Sent sent = history.send(from.name, from.node(), to.name, isArchived ? ARCHIVED : UNARCHIVED);
        String address = to instanceof Client client && world.chance(40) ? client.account() : to.address();
        from.send(message(address, "chat", sent, isArchived ? ">" : ">" + NO_STORE), sent);
    }

    private void request(Client from) {
        Peer to = recipient(from);
        History.Sent sent = history.send(from.name, from.node(), to.name, REQUEST);
        from.send(
                "<iq type='set' id='" + sent.number() + "' to='" + to.address() + "'><act xmlns='urn:example'>"
                        + sent.number() + "</act></iq>",
                sent);
    }

    private void groupMessage(Client from) {
        if (from.isOccupant()) {
            History.Sent sent = history.send(from.name, from.node(), ROOM, ARCHIVED);
            from.send(message(room, "groupchat", sent, ">"), sent);
        }
    }

    private void privateMessage(Client from) {
        if (from.isOccupant() && recipient(from) instanceof Client to && from.occupants.contains(to.name)) {
            History.Sent sent = history.send(from.name, from.node(), to.name, PRIVATE);
            from.send(message(room + "/" + to.name, "chat", sent, ">" + NO_STORE), sent);
        }
    }

    /** Sends a stanza that the history does not follow, but which takes part in the counts and in the order. */
    private void other(Client from) {
        Peer to = recipient(from);
        String bare = to instanceof Client client ? client.account() : to.address();
        String status = "<status>" + world.millis() + "</status></presence>";
        from.send(
                switch (world.random().nextInt(7)) {
                    case 0 -> "<presence>" + status;
                    case 1 ->
                        "<presence to='" + (from.isOccupant() ? room + "/" + from.name : to.address()) + "'>" + status;
                    case 2 -> "<presence type='subscribe' to='" + bare + "'/>";
                    case 3 -> "<presence type='subscribed' to='" + bare + "'/>";
                    case 4 ->
                        "<iq type='set' id='roster'><query xmlns='jabber:iq:roster'><item jid='" + bare + "' name='"
                                + world.millis() + "'/></query></iq>";
                    case 5 -> "<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>";
                    default ->
                        "<message type='chat' to='" + to.address()
                                + "'><composing xmlns='http://jabber.org/protocol/chatstates'/></message>";
                },
                null);
    }

    private void send(Peer from) {
        if (!sending) {
            return;
        }
        if (from instanceof Client client) {
            world.any(kinds).accept(client);
        } else if (from.online && recipient(from) instanceof Client to && to.cluster == cluster) {
            History.Sent sent = history.send(from.name, from.node(), to.name, UNARCHIVED);
            from.write(message(to.address(), "chat", sent, " from='" + from.address() + "'>" + NO_STORE));
        }
    }

    /** Starts the background traffic. */
    public void start() {
        sending = true;
        trickle();
    }

    private void trickle() {
        if (sending) {
            send(world.any(peers));
            world.after(50, 900, this::trickle);
        }
    }

    /** Directs most traffic to and from a peer of this node, if it has one. */
    public void focusOn(SimNode node) {
        List<Peer> there = peers.stream().filter(peer -> peer.node() == node).toList();
        focus = there.isEmpty() ? focus : world.any(there);
        bursts = 0;
    }

    /** Directs most traffic to the client that logs in again, and returns its node. */
    public SimNode focusOnForgetfulClient() {
        focus = clients.stream()
                .filter(client -> client.name.equals(FORGETFUL))
                .findFirst()
                .orElseThrow();
        bursts = 0;
        return focus.node();
    }

    /** Sends a few stanzas from two peers within this time. */
    public void burst(int millis) {
        if (bursts++ < MAX_BURSTS) {
            List<Peer> senders = List.of(world.any(peers), world.chance(50) ? focus : world.any(peers));
            for (int i = 3 + world.random().nextInt(8); i > 0; i--) {
                world.after(0, millis, () -> send(world.any(senders)));
            }
        }
    }

    private void resuming(String name) {
        if (name.equals(focus.name)) {
            burst(world.chance(50) ? 15 : 200);
        }
    }

    /** Breaks the connection of the client in focus. It resumes its session, or logs in again if it is the forgetful one. */
    public void breakConnection() {
        if (focus instanceof Client client && client.cluster == cluster) {
            if (client.name.equals(FORGETFUL)) {
                if (!client.online) {
                    return;
                }
                client.forgetSession();
            }
            client.disconnect("broken", world.chance(50));
        }
    }

    /** Keeps the client in focus offline for a while after it has lost its next connection. */
    public void delayReconnection(int millis) {
        if (focus instanceof Client) {
            focus.delayReconnection(millis);
        }
    }

    public boolean isOnline() {
        return peers.stream().allMatch(peer -> peer.online);
    }

    public void stopSending() {
        sending = false;
        peers.forEach(peer -> peer.delayReconnection(0));
    }

    /** Returns the peers that are offline or wait for an acknowledgement. */
    public List<String> unsettled() {
        return peers.stream()
                .filter(peer -> !(peer instanceof Client client ? client.isSettled() : peer.online))
                .map(peer -> peer.name)
                .toList();
    }

    /** Reads the archives, and logs all peers out. */
    public void finish() {
        Map<String, String> owners = new HashMap<>(Map.of(room, ROOM));
        clients.stream()
                .filter(client -> client.cluster == cluster)
                .forEach(client -> owners.put(client.account(), client.name));
        history.recordArchives(cluster.archives(), owners);
        peers.forEach(Peer::stop);
    }
}
