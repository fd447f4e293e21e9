package org.trestle.deploy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** One misbehaving peer: its identity, its seeded choices, and the connections that it holds until it is closed. */
final class HostileVisitor implements AutoCloseable {
    static final String ANONYMOUS_DOMAIN = "open.test";
    static final String PASSWORD = "hostile-password";
    static final List<String> GUESTS = List.of("guest1", "guest2", "guest3");
    static final List<String> ACCOUNTS = List.of("mallory1", "mallory2", "mallory3");

    enum Identity {
        UNAUTHENTICATED,
        ANONYMOUS,
        GUEST,
        /** A guest whose account was created with a join link. */
        LINK_GUEST,
        ACCOUNT
    }

    record LinkGuest(String name, String password) {}

    /** One step of an abuse. The node may refuse it by any means, including closing the connection. */
    @FunctionalInterface
    interface Step {
        void run(int index) throws IOException;
    }

    private final Identity identity;
    private final List<NodeProcess> nodes;
    private final Random random;
    private final NodeProcess target;
    private final String network;
    private final String downloadPath;
    private final List<LinkGuest> linkGuests;
    private final Queue<RawClient> connections = new ConcurrentLinkedQueue<>();
    private final AtomicInteger completedSteps = new AtomicInteger();
    private volatile boolean closed;
    private int addresses = 40;

    HostileVisitor(
            Identity identity, List<NodeProcess> nodes, String downloadPath, List<LinkGuest> linkGuests, long seed) {
        this.linkGuests = linkGuests;
        this.downloadPath = downloadPath;
        this.identity = identity;
        this.nodes = nodes;
        this.random = new Random(seed);
        this.target = pick(nodes);
        this.network = "127.77." + random.nextInt(250) + ".";
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns a name that other visitors are unlikely to use. */
    String uniqueName() {
        return Long.toHexString(random.nextLong());
    }

    /** Runs the step up to the given number of times, and stops early when the visitor is closed. */
    void repeat(int times, Step step) {
        for (int index = 0; index < times && !closed; index++) {
            try {
                step.run(index);
                completedSteps.incrementAndGet();
            } catch (IOException refused) {
                // A hostile client ignores a refusal and continues with its next step.
            }
        }
    }

    /** Returns the path of an uploaded file. */
    String downloadPath() {
        return downloadPath;
    }

    /** Makes all further connections come from one address, so that they belong to one principal. */
    void useOneAddress() {
        addresses = 1;
    }

    int completedSteps() {
        return completedSteps.get();
    }

    RawClient connectToClientPort() throws IOException {
        return connect(target, target.clientPort());
    }

    RawClient connectToWebPort() throws IOException {
        return connect(target, target.sharedPort());
    }

    RawClient login() throws IOException {
        return login(target);
    }

    /** Opens as many of the requested sessions as the node admits. */
    List<RawClient> login(int sessions) {
        List<RawClient> admitted = new ArrayList<>();
        repeat(sessions, index -> admitted.add(login(target)));
        return admitted;
    }

    /** Opens a session on any node, which reads all its input so that backpressure does not stop it from sending. */
    RawClient loginAsSender() throws IOException {
        RawClient sender = login(pick(nodes));
        sender.discardInput();
        return sender;
    }

    private RawClient login(NodeProcess node) throws IOException {
        RawClient client = connect(node, node.clientPort());
        switch (identity) {
            case ANONYMOUS -> client.login(ANONYMOUS_DOMAIN, null, "");
            case GUEST -> client.login(TestCluster.DOMAIN, pick(GUESTS), PASSWORD);
            case LINK_GUEST -> {
                LinkGuest guest = pick(linkGuests);
                client.login(TestCluster.DOMAIN, guest.name(), guest.password());
            }
            case ACCOUNT -> client.login(TestCluster.DOMAIN, pick(ACCOUNTS), PASSWORD);
            case UNAUTHENTICATED -> throw new IllegalStateException("this visitor has no credentials");
        }
        return client;
    }

    /** Uses many source addresses, so that a limit per address is not sufficient. */
    private RawClient connect(NodeProcess node, int port) throws IOException {
        RawClient client = RawClient.plain(node, port, network + (1 + random.nextInt(addresses)));
        connections.add(client);
        if (closed) {
            client.close();
        }
        return client;
    }

    /** May be called from another thread to interrupt the visitor. */
    @Override
    public void close() {
        closed = true;
        for (RawClient connection : connections) {
            connection.close();
        }
    }
}
