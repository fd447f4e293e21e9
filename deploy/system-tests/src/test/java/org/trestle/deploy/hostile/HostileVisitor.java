package org.trestle.deploy.hostile;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** One misbehaving peer: its identity, its seeded choices, and the connections that it holds until it is closed. */
final class HostileVisitor implements AutoCloseable {
    static final String ANONYMOUS_DOMAIN = "open.test";
    static final String PASSWORD = "hostile-password";
    static final List<String> GUESTS = List.of("guest1", "guest2", "guest3");
    static final List<String> ACCOUNTS = List.of("mallory1", "mallory2", "mallory3");

    /** An account that only helps, so that other visitors do not use up its allowances. */
    static final String ACCOMPLICE = "accomplice";

    enum Identity {
        UNAUTHENTICATED,
        ANONYMOUS,
        GUEST,
        /** A guest whose account was created with a join link. */
        LINK_GUEST,
        ACCOUNT,
        /** Another server with its subdomains. */
        REMOTE,
        GATEWAY
    }

    /**
     * What the visitors know about the cluster.
     *
     * @param serverPort the nodes' port for other servers
     * @param downloadPath the path of an uploaded file
     * @param focusPassword the password of Jitsi Meet's focus, which opens the visitors' meetings
     */
    record Site(
            List<NodeProcess> nodes,
            int serverPort,
            String downloadPath,
            List<LinkGuest> linkGuests,
            String focusPassword) {}

    record LinkGuest(String name, String password) {}

    /** One step of an abuse. The node may refuse it by any means, including closing the connection. */
    @FunctionalInterface
    interface Step {
        void run(int index) throws IOException;
    }

    private final Identity identity;
    private final Site site;
    private final Random random;
    private final NodeProcess target;
    private final String network;
    private final Queue<RawClient> connections = new ConcurrentLinkedQueue<>();
    private final AtomicInteger completedSteps = new AtomicInteger();
    private volatile boolean closed;
    private int addresses = 40;

    HostileVisitor(Identity identity, Site site, long seed) {
        this.identity = identity;
        this.site = site;
        this.random = new Random(seed);
        this.target = pick(site.nodes());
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
        return site.downloadPath();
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

    RawClient connectToRelay() throws IOException {
        return connect(target, target.turnPort());
    }

    /** Opens an authenticated stream from another server to any node. */
    RawClient connectAsServer(String from, String to) throws IOException {
        RawClient stream = hold(RawClient.server(pick(site.nodes()), site.serverPort(), nextAddress()));
        MockRemoteServer.authenticate(stream, from, to);
        return stream;
    }

    /** Opens an authenticated component stream (XEP-0114). */
    @SuppressWarnings("deprecation") // The protocol prescribes SHA-1.
    RawClient connectAsGateway() throws IOException {
        RawClient stream = connect(target, target.componentPort());
        stream.write(
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='"
                        + ServiceAbuses.GATEWAY + "." + ProcessCluster.DOMAIN + "'>");
        String id = RawClient.attribute(stream.await("<stream:stream [^>]*>"), "id");
        stream.write("<handshake>" + Hashing.sha1().hashString(id + PASSWORD, StandardCharsets.UTF_8) + "</handshake>");
        stream.await("<handshake");
        return stream;
    }

    RawClient loginAsFocus() throws IOException {
        RawClient client = connectToClientPort();
        client.login("auth." + ServiceAbuses.JITSI_DOMAIN, "focus", site.focusPassword());
        return client;
    }

    /** Opens an anonymous session of Jitsi Meet on any node. All participants of this visitor are in one network. */
    RawClient loginAsParticipant() throws IOException {
        useOneAddress();
        NodeProcess node = pick(site.nodes());
        RawClient client = connect(node, node.clientPort());
        client.login(ServiceAbuses.JITSI_DOMAIN, null, "");
        return client;
    }

    /** Opens a session of a local account, for what this visitor's own identity may not do. */
    RawClient loginAsAccomplice() throws IOException {
        RawClient client = connectToClientPort();
        client.login(ProcessCluster.DOMAIN, ACCOMPLICE, PASSWORD);
        return client;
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
        RawClient sender = login(pick(site.nodes()));
        sender.discardInput();
        return sender;
    }

    private RawClient login(NodeProcess node) throws IOException {
        RawClient client = connect(node, node.clientPort());
        switch (identity) {
            case ANONYMOUS -> client.login(ANONYMOUS_DOMAIN, null, "");
            case GUEST -> client.login(ProcessCluster.DOMAIN, pick(GUESTS), PASSWORD);
            case LINK_GUEST -> {
                LinkGuest guest = pick(site.linkGuests());
                client.login(ProcessCluster.DOMAIN, guest.name(), guest.password());
            }
            case ACCOUNT -> client.login(ProcessCluster.DOMAIN, pick(ACCOUNTS), PASSWORD);
            case UNAUTHENTICATED, REMOTE, GATEWAY -> throw new IllegalStateException("this visitor has no credentials");
        }
        return client;
    }

    private RawClient connect(NodeProcess node, int port) throws IOException {
        return hold(RawClient.plain(node, port, nextAddress()));
    }

    /** Uses many source addresses, so that a limit per address is not sufficient. */
    private String nextAddress() {
        return network + (1 + random.nextInt(addresses));
    }

    private RawClient hold(RawClient client) {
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
