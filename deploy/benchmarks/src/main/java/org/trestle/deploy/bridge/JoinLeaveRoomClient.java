package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;

/**
 * A test user who stays connected, and joins and leaves a room on request. Everything that the user receives is
 * recorded in the history file.
 */
public final class JoinLeaveRoomClient implements SimulatedXmppClient.Listener, AutoCloseable {
    private static final long PING_MILLIS = 100;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "visitor");
        thread.setDaemon(true);
        return thread;
    });
    private final SimulatedXmppClient person;
    private final String room;
    private final HistoryFile history;
    private volatile boolean reading;

    public JoinLeaveRoomClient(
            String account, String password, String room, List<InetSocketAddress> nodes, HistoryFile history) {
        this.room = room;
        this.history = history;
        this.person = new SimulatedXmppClient(
                account,
                password,
                null,
                nodes,
                UserTrafficGenerator.trustAllFactory(),
                timer,
                new HistoryRecorder(history, nodes, "", this));
    }

    public void connect() {
        person.start();
        timer.scheduleAtFixedRate(person::ping, PING_MILLIS, PING_MILLIS, TimeUnit.MILLISECONDS);
    }

    public void join() {
        record(EventType.JOINS);
        reading = false;
        person.presence(room, "visiting");
    }

    public void leave() {
        record(EventType.LEAVES);
        person.leave(room);
    }

    private void record(EventType what) {
        history.write(person.name(), HistoryEvent.NO_NODE, what, room.substring(0, room.indexOf('@')));
    }

    /**
     * Returns whether the user has received a live room message, rather than one from the room history, since last
     * joining the room.
     */
    public boolean isReading() {
        return reading;
    }

    /**
     * Returns whether the user is connected and the server has acknowledged a stanza that the user sent after
     * {@code nanos}.
     */
    public boolean isAcknowledgedSince(long nanos) {
        return person.isAcknowledgedSince(nanos);
    }

    @Override
    public void message(SimulatedXmppClient receiver, ReceivedStanza message) {
        if (!message.body().isEmpty() && !message.isDelayed()) {
            reading = true;
        }
    }

    @Override
    public void connected(SimulatedXmppClient client, InetSocketAddress node, boolean resumed) {}

    @Override
    public void disconnected(SimulatedXmppClient client, InetSocketAddress node, String why) {}

    @Override
    public void returned(SimulatedXmppClient sender, String to, String id) {}

    @Override
    public void left(SimulatedXmppClient observer, String from) {}

    @Override
    public void close() {
        person.close();
        timer.shutdownNow();
    }
}
