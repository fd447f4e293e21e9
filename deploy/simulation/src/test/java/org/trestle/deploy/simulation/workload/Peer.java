package org.trestle.deploy.simulation.workload;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;

/** A client or call bridge that sends and receives stanzas. */
abstract class Peer {
    static final String ROSTER_REQUEST = "<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>";

    final World world;
    final History history;
    final String name;
    final SimCluster cluster;

    Picture picture = new Picture();
    OwnPresence own = new OwnPresence();

    /** The numbers of the IQ requests that this peer has answered. */
    final Set<String> answered = new HashSet<>();

    /** The tasks that wait for a stanza, by its ID. */
    private final Map<String, Runnable> awaited = new HashMap<>();

    /** Gets each presence that the peer receives. */
    Consumer<Element> presenceListener = presence -> {};

    boolean online;
    private int sessions;
    private boolean stopped;

    Peer(World world, History history, SimCluster cluster, String name) {
        this.world = world;
        this.history = history;
        this.cluster = cluster;
        this.name = name;
    }

    abstract String address();

    /** Returns the address without its resource. */
    final String account() {
        int slash = address().indexOf('/');
        return slash < 0 ? address() : address().substring(0, slash);
    }

    final boolean isComponent() {
        return !address().contains("@");
    }

    /** Forgets what the previous session has sent and received. */
    final void beginSession() {
        sessions++;
        picture = new Picture();
        own = new OwnPresence();
    }

    final boolean hasLoggedInAgain() {
        return sessions > 1;
    }

    /** Broadcasts a status, or unavailable presence if it is null. */
    final void setStatus(@Nullable String status) {
        send(
                status == null
                        ? "<presence type='unavailable'/>"
                        : "<presence><status>" + status + "</status></presence>",
                null);
    }

    boolean isOccupant() {
        return false;
    }

    /** Returns the node with which the peer is communicating. */
    abstract SimNode node();

    /** Returns one of the nodes to which the peer is connected. */
    SimNode anyNode() {
        return node();
    }

    abstract void start();

    /** @param sent the stanza's entry in the history, or null if it has none */
    abstract void send(String xml, History.@Nullable Sent sent);

    /** Sends many copies of a stanza that the history does not follow. */
    void sendRepeatedly(String xml, int count) {
        for (int i = 0; i < count; i++) {
            send(xml, null);
        }
    }

    /** Runs a task when the server has acknowledged all stanzas that the peer has sent so far. */
    void whenAcknowledged(Runnable task) {
        throw new UnsupportedOperationException(name + " gets no acknowledgements");
    }

    /** Runs a task when the peer receives the stanza with this ID, unless that is an error. */
    final void onArrival(String id, Runnable task) {
        awaited.put(id, task);
    }

    final void arrived(@Nullable String id) {
        Runnable task = awaited.remove(id);
        if (task != null) {
            task.run();
        }
    }

    /** Lets the peer read about this much, and then nothing until the next call or {@link #readFreely}. */
    abstract void limitReading(int bytes);

    abstract void readFreely();

    /** Breaks the peer's connections and keeps it offline, or lets it return. */
    abstract void stayAway(boolean on);

    /** Returns whether the peer is online, and not merely unaware that its node has failed. */
    boolean isConnected() {
        return online;
    }

    /** Returns whether the peer is online and waits for no acknowledgement. */
    boolean isSettled() {
        return online;
    }

    /** Leaves for good. */
    void stop() {
        stopped = true;
    }

    final boolean isStopped() {
        return stopped;
    }
}
