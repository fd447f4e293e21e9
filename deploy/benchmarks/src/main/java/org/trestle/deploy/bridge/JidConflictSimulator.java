package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.history.HistoryFile;

/**
 * A test user who repeatedly logs in with the same full JID, each time on another node and while the previous client is
 * still connected. All of the user's clients ping the server continuously, so the recorded answers show which client
 * owns the JID at any time.
 */
public final class JidConflictSimulator implements AutoCloseable {
    private static final long PING_INTERVAL_MILLIS = 50;

    private final String account;
    private final String password;
    private final List<InetSocketAddress> nodes;
    private final HistoryFile history;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "rover");
        thread.setDaemon(true);
        return thread;
    });
    /** The two most recent clients. Accessed only on {@link #timer}. */
    private final Deque<SimulatedXmppClient> clients = new ArrayDeque<>();

    private int moves;

    public JidConflictSimulator(String account, String password, List<InetSocketAddress> nodes, HistoryFile history) {
        this.account = account;
        this.password = password;
        this.nodes = List.copyOf(nodes);
        this.history = history;
        timer.scheduleAtFixedRate(
                () -> clients.forEach(SimulatedXmppClient::ping),
                PING_INTERVAL_MILLIS,
                PING_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Logs in with a new client, on another node if possible. */
    public void move() {
        timer.execute(() -> {
            if (clients.size() > 1) {
                clients.remove().close();
            }
            List<InetSocketAddress> order = new ArrayList<>(nodes);
            Collections.rotate(order, moves++);
            SimulatedXmppClient client = new SimulatedXmppClient(
                    account,
                    password,
                    null,
                    order,
                    UserTrafficGenerator.trustAllFactory(),
                    timer,
                    new HistoryRecorder(history, nodes, "." + moves, new IgnoringListener()));
            clients.add(client);
            client.start();
        });
    }

    @Override
    public void close() {
        timer.execute(() -> clients.forEach(SimulatedXmppClient::close));
        timer.shutdown();
    }

    /** Ignores all client events. They are already written to the history file by another listener. */
    private static final class IgnoringListener implements SimulatedXmppClient.Listener {
        @Override
        public void connected(SimulatedXmppClient person, InetSocketAddress node, boolean resumed) {}

        @Override
        public void disconnected(SimulatedXmppClient person, InetSocketAddress node, String why) {}

        @Override
        public void message(SimulatedXmppClient person, ReceivedStanza message) {}

        @Override
        public void returned(SimulatedXmppClient person, String to, String id) {}

        @Override
        public void left(SimulatedXmppClient person, String from) {}
    }
}
