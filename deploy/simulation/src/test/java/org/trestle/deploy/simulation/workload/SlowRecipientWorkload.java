package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.LivenessRule.Wait;
import org.trestle.deploy.simulation.workload.SlowRecipient.Role;

/** Lets every kind of sender write to a {@link SlowRecipient} and to healthy recipients, in addition to a {@link Workload}. */
public final class SlowRecipientWorkload {
    /** The name of a slow gateway behind a connector. A plain one is the {@link Workload#PLAIN_BRIDGE} of its run. */
    public static final String CONNECTOR_GATEWAY = "gateway";

    private static final String CHAT_STATE = "<composing xmlns='http://jabber.org/protocol/chatstates'/>";
    private static final String END_OF_BATCH = "end-of-batch";
    private static final int BATCH_STANZA_BYTES = 8 << 10;
    private static final int LARGE_STANZA_BYTES = 100 << 10;

    /** Above 256 KiB of unread output, the server pauses the senders. */
    private static final int CONGESTING_BYTES = 300 << 10;

    private final World world;
    private final History history;
    private final SimCluster cluster;
    private final Workload workload;
    private final SlowRecipient slow;
    private final LivenessRule rule;
    private final Connector connector;
    private final Client script;
    private final List<Peer> senders = new ArrayList<>();
    private final List<Peer> healthy = new ArrayList<>();

    /** The senders whose presence for the slow recipient the history does not follow. */
    private final List<Peer> withoutNumberedPresence = new ArrayList<>();

    private int failoversBeforeWindow;
    private int pings;
    private boolean isSending;
    private boolean isBoundExceeded;
    private boolean hasReadBatch;

    /**
     * Logs the further peers in. The workload must have a connector, and another server if that is to be slow.
     *
     * @param hasSequencedSender whether a {@link SequencedComponent} takes part
     */
    public SlowRecipientWorkload(
            World world,
            History history,
            SimCluster cluster,
            Workload workload,
            SlowRecipient.Kind kind,
            boolean hasSequencedSender) {
        this.world = world;
        this.history = history;
        this.cluster = cluster;
        this.workload = workload;
        rule = new LivenessRule(world);
        connector = (Connector) workload.peer(Workload.CONNECTOR);
        Inbox inbox = new Inbox(history);
        slow = new SlowRecipient(world, kind, recipient(kind, inbox));
        workload.peers().stream().filter(peer -> peer != slow.peer).forEach(healthy::add);
        senders.addAll(healthy);
        if (hasSequencedSender) {
            cluster.addComponent(SequencedComponent.NAME, Component.SECRET, false);
            senders.add(join(new SequencedComponent(world, history, cluster, inbox)));
        }
        script = join(Client.unrecorded(
                world, cluster, PresenceWorkload.VISITOR, new Client.Login("batch", "", false), null));
    }

    private Peer recipient(SlowRecipient.Kind kind, Inbox inbox) {
        if (kind.isGateway()) {
            cluster.addComponent(SlowRecipient.GATEWAY_LABEL, Component.SECRET, true);
        }
        return switch (kind.role) {
            case PLAIN_GATEWAY -> join(new Component(world, history, cluster, inbox, SlowRecipient.GATEWAY_LABEL));
            case CONNECTOR_GATEWAY -> join(Connector.gateway(world, history, cluster, inbox));
            case CLIENT -> workload.peer("carol");
            case OWN_DEVICE -> {
                workload.addSecondDevices();
                yield workload.secondDevices().get(0).client;
            }
            case OTHER_SERVER -> workload.peer(Workload.REMOTE_USER);
        };
    }

    private <T extends Peer> T join(T peer) {
        workload.addFurtherPeer(peer);
        peer.start();
        return peer;
    }

    public SlowRecipient recipient() {
        return slow;
    }

    public LivenessRule rule() {
        return rule;
    }

    /** Returns the names of the senders that write to the slow recipient. */
    public List<String> senders() {
        return senders.stream()
                .filter(sender -> canReach(sender, slow.peer))
                .map(sender -> sender.name)
                .toList();
    }

    private Peer sender(String name) {
        return senders.stream()
                .filter(each -> each.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the node that reads a sender's stanzas. For a user of the other server, it is that of any link. */
    public SimNode nodeOf(String name) {
        Peer sender = sender(name);
        if (sender.cluster == cluster) {
            return sender == connector ? connector.sendingNode() : sender.node();
        }
        List<SimCluster.InboundLink> links = cluster.inboundLinks();
        return links.isEmpty() ? world.any(cluster.nodes()) : world.any(links).node();
    }

    public boolean areSendersConnected() {
        return senders.stream().allMatch(Peer::isConnected);
    }

    /** The result tells whether a ping of the other server's user has passed the links in both directions. */
    public BooleanSupplier probeLinks() {
        List<Peer> waiting = new ArrayList<>(
                senders.stream().filter(sender -> sender.cluster != cluster).toList());
        List.copyOf(waiting).forEach(sender -> ping(sender, nextPingId(), () -> waiting.remove(sender)));
        return waiting::isEmpty;
    }

    /** Lets each sender write about twice a second. */
    public void start() {
        isSending = true;
        senders.forEach(sender -> world.after(0, 300, () -> writeRepeatedly(sender)));
    }

    public void stop() {
        isSending = false;
    }

    /** Begins the time that {@link LivenessRule} judges. The senders wait for any answer, so that no move adds to their times. */
    public void beginWindow() {
        rule.beginWindow();
        failoversBeforeWindow = connector.failovers();
        suspendTimeouts(true);
        senders.forEach(this::write);
    }

    public void endWindow() {
        if (hasReadBatch || !slow.isSlow()) {
            world.fail(
                    "the slow recipient has caught up before LivenessRule was decided; enlarge its batch or its time");
        }
        rule.endWindow();
        if (connector.failovers() != failoversBeforeWindow) {
            rule.report("the connector has left a healthy node");
        }
        suspendTimeouts(false);
    }

    private void suspendTimeouts(boolean on) {
        for (Peer sender : senders) {
            if (sender instanceof StreamPeer peer) {
                peer.suspendTimeout(on);
            }
        }
    }

    /** Lets a script submit a batch that keeps the recipient busy for at least this long. */
    public void submitBatch(int millis) {
        long bytes = slow.backlogBytesFor(millis);
        if (bytes > 0 && world.chance(30)) {
            bytes += CONGESTING_BYTES;
        }
        slow.peer.onArrival(END_OF_BATCH, () -> hasReadBatch = true);
        for (; bytes > 0; bytes -= BATCH_STANZA_BYTES) {
            String id = bytes > BATCH_STANZA_BYTES ? "batch" : END_OF_BATCH;
            script.send(
                    "<message type='headline' id='" + id + "' to='" + slow.peer.address() + "'>"
                            + padding(BATCH_STANZA_BYTES) + "</message>",
                    null);
        }
    }

    /** Lets a sender write this much to the slow recipient at once. The result tells whether all of it is acknowledged. */
    public BooleanSupplier sendLargeMessages(String name, int bytes) {
        Peer sender = sender(name);
        for (int left = bytes; left > 0; left -= LARGE_STANZA_BYTES) {
            message(sender, slow.peer, false, padding(LARGE_STANZA_BYTES));
        }
        boolean[] isAcknowledged = {false};
        sender.whenAcknowledged(() -> isAcknowledged[0] = true);
        return () -> isAcknowledged[0];
    }

    private static String padding(int bytes) {
        return "<padding xmlns='urn:example:padding'>" + World.PADDING.repeat(bytes) + "</padding>";
    }

    /** Announces more than may wait for one recipient. Presence cannot be returned, so none is followed. */
    public void planToExceedBound() {
        isBoundExceeded = true;
        withoutNumberedPresence.addAll(senders);
    }

    /** Returns the recipient whose stanzas may be returned because too much waits for it, or null. */
    public @Nullable String recipientBeyondBound() {
        return isBoundExceeded ? slow.name() : null;
    }

    /** Announces that a node fails after this sender's session has ended. The guarantee does not cover its waiting presence. */
    public void planToLosePresenceOf(String name) {
        withoutNumberedPresence.add(sender(name));
    }

    /** Breaks a sender's connection, and keeps it offline for this long. A connector and the other server return by themselves. */
    public void breakConnectionOf(String name, int offlineMillis) {
        if (sender(name).cluster != cluster) {
            cluster.inboundLinks().forEach(link -> link.socket().reset());
        } else if (sender(name) instanceof StreamPeer peer) {
            peer.delayReconnection(offlineMillis);
            peer.disconnect("broken", world.chance(50));
        } else {
            connector.breakConnection();
        }
    }

    /** Ends the session of {@link Workload#FORGETFUL}, by closing its stream or by its next login. */
    public void endSession() {
        Client client = (Client) sender(Workload.FORGETFUL);
        client.forgetSession();
        if (world.chance(50)) {
            client.confirm();
            client.write("</stream:stream>");
        }
        client.disconnect("broken", true);
    }

    private void writeRepeatedly(Peer sender) {
        if (isSending) {
            write(sender);
            int pauseMillis = rule.isMeasuring() ? 300 : 800;
            world.after(pauseMillis, 3 * pauseMillis, () -> writeRepeatedly(sender));
        }
    }

    /** Writes to the slow recipient, and then to a healthy one. */
    private void write(Peer from) {
        if (!from.online) {
            return;
        }
        if (canReach(from, slow.peer) && world.chance(75)) {
            String number = writeToSlowRecipient(from).number();
            // A gateway's domain has its own link, so no later acknowledgement covers this stanza.
            if (rule.isMeasuring() && from.cluster != cluster) {
                measureAcknowledgement(from, number);
            }
        }
        if (!rule.isMeasuring()) {
            return;
        }
        Peer to = world.any(healthy.stream()
                .filter(each -> each != from && canReach(from, each))
                .toList());
        String number = anyStanza(from, to, workload.getsEveryPresence(to)).number();
        to.onArrival(number, rule.measure(from, Wait.DELIVERY, number));
        measureAcknowledgement(from, number);
        String id = nextPingId();
        ping(from, id, rule.measure(from, Wait.PING, id));
    }

    private void measureAcknowledgement(Peer from, String number) {
        if (from.cluster == cluster) {
            from.whenAcknowledged(rule.measure(from, Wait.ACKNOWLEDGEMENT, number));
        } else {
            cluster.links().whenAcknowledged(number, rule.measure(from, Wait.LINK_ACKNOWLEDGEMENT, number));
        }
    }

    /** The slow gateway is the only component that is open to the other server. */
    private boolean canReach(Peer from, Peer to) {
        return from.cluster == to.cluster || (!from.isComponent() && (!to.isComponent() || to == slow.peer));
    }

    private History.Sent writeToSlowRecipient(Peer from) {
        Peer to = slow.peer;
        boolean isTyping = world.chance(slow.kind.isAsleep() ? 50 : 15);
        if (isTyping) {
            from.send(
                    "<message type='chat' from='" + from.address() + "' to='" + to.address() + "'>" + CHAT_STATE
                            + "</message>",
                    null);
        }
        if (slow.kind.role == Role.OWN_DEVICE) {
            // The device gets copies of what its user sends and receives.
            Peer user = workload.peer(workload.secondDevices().get(0).user());
            return message(from, from == user ? workload.peer("bob") : user, world.chance(50), "");
        }
        return isTyping
                ? message(from, to, true, "")
                : anyStanza(from, to, workload.getsEveryPresence(to) && !withoutNumberedPresence.contains(from));
    }

    private History.Sent anyStanza(Peer from, Peer to, boolean mayBePresence) {
        int kind = world.random().nextInt(5);
        if (kind == 0 && mayBePresence && from.cluster == to.cluster) {
            History.Sent sent = history.send(from.name, from.node(), to.name, Workload.PRESENCE);
            from.send("<presence" + Workload.addressed(from, to, sent) + "</presence>", sent);
            return sent;
        }
        // The history would follow the result, which a component without a connector can lose.
        if (kind == 1 && !(from instanceof SequencedComponent)) {
            History.Sent sent = history.send(from.name, from.node(), to.name, Workload.REQUEST);
            from.send("<iq type='set'" + Workload.addressed(from, to, sent) + "</iq>", sent);
            return sent;
        }
        return message(from, to, kind == 2, "");
    }

    /** Only a client's messages are archived, and none for a call bridge. */
    private History.Sent message(Peer from, Peer to, boolean mayBeArchived, String payload) {
        boolean isArchived = mayBeArchived && from instanceof Client && to != connector;
        History.Sent sent =
                history.send(from.name, from.node(), to.name, isArchived ? Workload.ARCHIVED : Workload.UNARCHIVED);
        String content = " from='" + from.address() + "'>" + (isArchived ? "" : Workload.NO_STORE) + payload;
        from.send(Workload.message(to.address(), "chat", sent, content), sent);
        return sent;
    }

    private String nextPingId() {
        return "ping" + ++pings;
    }

    private void ping(Peer from, String id, Runnable onAnswer) {
        from.onArrival(id, onAnswer);
        from.send(
                "<iq type='get' id='" + id + "' from='" + from.address() + "' to='" + cluster.domain()
                        + "'><ping xmlns='urn:xmpp:ping'/></iq>",
                null);
    }
}
