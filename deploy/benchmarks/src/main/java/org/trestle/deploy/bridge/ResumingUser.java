package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A user who exchanges chat messages, and resumes on the next node when the connection ends or is silent for 4 s. */
public final class ResumingUser implements AutoCloseable {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final SimulatedXmppClient client;

    /** @param received gets the ID of each message, on any thread */
    public ResumingUser(String account, String password, List<InetSocketAddress> nodes, Consumer<String> received) {
        this(account, password, nodes, received, incident -> {});
    }

    /** @param incidents gets a description of each unavailable presence and each returned message, on any thread */
    public ResumingUser(
            String account,
            String password,
            List<InetSocketAddress> nodes,
            Consumer<String> received,
            Consumer<String> incidents) {
        client = new SimulatedXmppClient(
                account,
                password,
                null,
                nodes,
                UserTrafficGenerator.trustAllFactory(),
                timer,
                new SimulatedXmppClient.Listener() {
                    @Override
                    public void message(SimulatedXmppClient user, ReceivedStanza message) {
                        received.accept(String.valueOf(message.attribute("id")));
                    }

                    @Override
                    public void connected(SimulatedXmppClient user, InetSocketAddress node, boolean resumed) {}

                    @Override
                    public void disconnected(SimulatedXmppClient user, InetSocketAddress node, String reason) {}

                    @Override
                    public void returned(SimulatedXmppClient user, String to, String id) {
                        incidents.accept(user.name() + "'s message " + id + " was returned");
                    }

                    @Override
                    public void left(SimulatedXmppClient user, String from) {
                        incidents.accept(user.name() + " was told that " + from + " has left");
                    }
                });
        client.start();
        var _ = timer.scheduleWithFixedDelay(client::ping, 1, 1, TimeUnit.SECONDS);
    }

    public String jid() {
        return client.jid();
    }

    public boolean isConnectedTo(InetSocketAddress node) {
        return node.equals(client.node());
    }

    /** Joins a call with the account's name as the nickname. */
    public void join(String call) {
        timer.execute(() -> client.presence(call, "in the call"));
    }

    public void leave(String call) {
        timer.execute(() -> client.leave(call));
    }

    /** Sends a message, or queues it until the session has resumed. Does not block. */
    public void send(String to, String id) {
        timer.execute(() -> client.message(to, id, "Can you hear me?"));
    }

    @Override
    public void close() {
        client.close();
        timer.shutdownNow();
    }
}
