package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;

/**
 * Changes what the peers should see of each other. Two devices of a visitor log in and out, clients become inactive, and
 * subscriptions, the members of a group and the participants of a call change. The history does not follow the visitor.
 */
final class PresenceWorkload {
    static final String VISITOR = "erin";

    private static final String UNAVAILABLE = "<presence type='unavailable'><status>gone</status></presence>";

    private final World world;
    private final SimCluster cluster;
    private final @Nullable String room;
    private final List<Peer> peers;
    private final List<Client> regulars;
    private final List<Client> visitors = new ArrayList<>();
    private final List<Peer> furtherDevices = new ArrayList<>();
    private final List<String> accounts;
    private final List<Runnable> changes = new ArrayList<>();
    private final @Nullable Peer component;
    private final @Nullable Client sleeper;

    /** The nickname with which each client joins the call, or has joined it. */
    private final Map<Client, String> nicknames = new HashMap<>();

    private int callChanges;

    PresenceWorkload(World world, SimCluster cluster, @Nullable String room, List<Client> clients, List<Peer> peers) {
        this.world = world;
        this.cluster = cluster;
        this.room = room;
        this.peers = peers;
        regulars = clients.stream().filter(client -> client.cluster == cluster).toList();
        component = peers.stream().filter(Peer::isComponent).findFirst().orElse(null);
        sleeper = world.chance(40) ? world.any(regulars) : null;
        if (world.chance(70)) {
            visitors.add(logIn("phone"));
            if (world.chance(50)) {
                visitors.add(logIn("desk"));
            }
            changes.addAll(Collections.nCopies(4, this::changeVisitor));
        }
        accounts = everybody().stream()
                .filter(peer -> peer.cluster == cluster && !peer.isComponent())
                .map(Peer::account)
                .distinct()
                .toList();
        changes.add(this::changeSubscription);
        if (sleeper != null) {
            changes.add(() -> sleeper.setActive(world.chance(20)));
        }
        if (component != null) {
            changes.add(() -> changeCall(anyClient()));
            new RejoinRule(component, this::everybody);
        }
        if (component instanceof Component plain) {
            regulars.forEach(client -> new GraceRule(plain, client));
        }
    }

    private Client logIn(String resource) {
        Client.Login login = new Client.Login(resource, world.chance(70) ? " resume='true' max='8'" : "", true);
        Client visitor = Client.unrecorded(world, cluster, VISITOR, login, world.chance(70) ? room : null);
        visitor.start();
        return visitor;
    }

    /** Returns the peers, and those devices of the visitor that have not logged out. */
    List<Peer> everybody() {
        return Stream.of(peers, visitors, furtherDevices)
                .<Peer>flatMap(List::stream)
                .filter(peer -> !peer.isStopped())
                .toList();
    }

    private Client anyClient() {
        return world.any(visitors.isEmpty() || world.chance(60) ? regulars : visitors);
    }

    /** An inactive client gets only the latest presence of each sender, so the history cannot follow that. */
    boolean mayBeInactive(Peer peer) {
        return peer == sleeper;
    }

    /** Creates the first subscriptions, and perhaps a group. */
    void prepare() {
        for (String account : accounts) {
            subscribe(anyClient(), account);
            for (Peer outsider : peers) {
                if ((outsider == component || outsider.cluster != cluster) && world.chance(60)) {
                    subscribe(outsider, account);
                }
            }
        }
        for (Client visitor : visitors) {
            visitor.send(directedPresenceTo(world.any(regulars)), null);
            visitor.setActive(world.chance(50));
        }
        if (component != null) {
            visitors.forEach(this::changeCall);
        }
        if (component instanceof Component plain) {
            regulars.forEach(client -> plain.send(directedPresenceTo(client), null));
        }
        if (world.chance(50)) {
            List<String> members =
                    accounts.stream().filter(account -> world.chance(80)).toList();
            editGroups(groups -> groups.add("staff", "", true).thenAccept(group -> {
                groups.addMembers(group, members);
                changes.add(() -> changeGroup(group));
            }));
        }
        if (sleeper != null) {
            sleeper.setActive(false);
        }
    }

    /** Adds devices of the visitor that become inactive and then do nothing, so that the presence of the later ones waits for them. */
    void addSleepingDevices() {
        for (String resource : List.of("tablet", "watch", "laptop")) {
            Client device = Client.unrecorded(
                    world, cluster, VISITOR, new Client.Login(resource, " resume='true'", true), null);
            furtherDevices.add(device);
            device.start();
            world.timers().advance(Duration.ofMillis(500));
            device.setActive(false);
        }
    }

    void addDevice(Peer device) {
        furtherDevices.add(device);
    }

    /** Lets some visitors leave after the faults, which shows whether the cluster still knows who has their presence. */
    void dismissVisitors() {
        for (Client visitor : visitors) {
            if (visitor.online && world.chance(30)) {
                visitor.send(UNAVAILABLE, null);
            } else if (visitor.online && world.chance(30)) {
                visitor.quit("</stream:stream>");
            }
        }
    }

    /** Makes one random change. */
    void change() {
        // The stanzas for an absent component wait on their senders' nodes, and must survive the senders' moves.
        if (component != null && !component.isConnected() && world.chance(40)) {
            Client sender = world.any(regulars);
            world.after(50, 900, () -> {
                if (sender.online && !component.isConnected()) {
                    sender.disconnect("broken", true);
                }
            });
        }
        world.any(changes).run();
    }

    private static void subscribe(Peer from, String account) {
        from.send("<presence type='subscribe' id='" + Workload.APPROVE + "' to='" + account + "'/>", null);
    }

    private void changeSubscription() {
        Client client = anyClient();
        String contact = world.any(accounts);
        switch (world.random().nextInt(6)) {
            case 0 -> client.send("<presence type='unsubscribe' to='" + contact + "'/>", null);
            case 1 -> client.send("<presence type='unsubscribed' to='" + contact + "'/>", null);
            case 2 ->
                client.send(
                        "<iq type='set' id='roster'><query xmlns='jabber:iq:roster'><item jid='" + contact
                                + "' subscription='remove'/></query></iq>",
                        null);
            default -> subscribe(client, contact);
        }
    }

    private void changeGroup(Group group) {
        List<String> member = List.of(world.any(accounts));
        editGroups(
                world.chance(50)
                        ? groups -> groups.addMembers(group, member)
                        : groups -> groups.removeMembers(group, member));
    }

    /** Acts as the operator. It does not matter whether the edit succeeds. */
    private void editGroups(Consumer<GroupStore> edit) {
        SimNode node = world.any(cluster.nodes());
        if (node.isReady()) {
            node.host().worker().execute(() -> edit.accept(new GroupStore(node.member())));
        }
    }

    /** Joins or leaves the call. The nickname changes only while no earlier join or departure is under way. */
    private void changeCall(Client client) {
        boolean isInCall = client.own.isInCallOf(component);
        if (!isInCall && client.isSettled() && world.chance(50)) {
            nicknames.put(client, client.name + callChanges);
        }
        client.send(
                "<presence id='call-" + ++callChanges + "' to='" + OwnPresence.CALL + component.address() + "/"
                        + nicknames.getOrDefault(client, client.name) + "'" + (isInCall ? " type='unavailable'" : "")
                        + "/>",
                null);
    }

    /**
     * Lets a client leave the call, and join again while the nodes repeat their departures on the bridge's new connection. The packets
     * of one node may be late, as after a TCP retransmission.
     */
    void rejoinDuringRepetition(BooleanSupplier isSending) {
        Client client = world.any(regulars);
        SimNode late = world.any(cluster.nodes());
        Runnable change = () -> {
            if (isSending.getAsBoolean()) {
                changeCall(client);
            }
        };
        change.run();
        if (client.own.isInCallOf(component)) {
            change.run();
        }
        world.after(700, 1_900, () -> {
            if (late != component.node() && cluster.members().stream().allMatch(SimNode::isReady)) {
                world.after(
                        300,
                        350,
                        cluster.fabric().block(late.id(), component.node().id()));
            }
            world.after(150, 250, change);
        });
    }

    private void changeVisitor() {
        int device = world.random().nextInt(visitors.size());
        Client visitor = visitors.get(device);
        if (visitor.isStopped()) {
            visitors.set(device, logIn(visitor.login().resource()));
        } else if (visitor.online) {
            change(visitor);
        }
    }

    private void change(Client visitor) {
        switch (world.random().nextInt(10)) {
            case 0 -> visitor.quit(UNAVAILABLE + "</stream:stream>");
            case 1 -> visitor.quit(world.chance(70) ? "</stream:stream>" : "");
            case 2 -> visitor.send(UNAVAILABLE, null);
            case 3 -> visitor.disconnect("broken", true);
            case 4 -> visitor.setActive(world.chance(20));
            case 5 -> visitor.send(directedPresenceTo(world.any(regulars)), null);
            case 6 -> visitor.setRoomStatus(visitor.own.roomStatus == null ? "back" : null);
            default -> visitor.setStatus(Long.toString(world.nanos()));
        }
    }

    static String directedPresenceTo(Peer recipient) {
        return "<presence to='" + recipient.address() + "'><act xmlns='urn:example'/></presence>";
    }
}
