package org.trestle.deploy.bridge;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A simulated call bridge that hosts no calls: a component (XEP-0114) that stays connected to one or more nodes. The newest connection
 * receives the stanzas addressed to the bridge, and the others stand by. With more than one connection, a node failure
 * loses no stanza; see {@link ResendQueue} and {@link DuplicateDetector}.
 */
final class SimulatedCallBridge {
    private static final long DRAIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /** Receives the events of a bridge, on the threads of its connections. */
    interface Listener {
        void connected(SimulatedCallBridge bridge, InetSocketAddress node);

        void disconnected(SimulatedCallBridge bridge, InetSocketAddress node, String reason);

        void message(SimulatedCallBridge bridge, String from, String body);

        /** Called when a message that the bridge sent is returned as an error. */
        void returned(SimulatedCallBridge bridge, String to, String id);
    }

    private final String jid;
    private final List<InetSocketAddress> nodes;
    private final Listener listener;
    private final List<BridgeConnection> lines = new ArrayList<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final ResendQueue outbox = new ResendQueue(this::connection);
    private final DuplicateDetector duplicates = new DuplicateDetector();
    private volatile BridgeConnection activeLine;

    /**
     * @param jid the component's domain, such as cb1.trestle.test
     * @param nodes the nodes to connect to, in order of preference
     * @param connections the number of simultaneous connections, each to a different node
     */
    SimulatedCallBridge(
            String jid,
            String secret,
            List<InetSocketAddress> nodes,
            int connections,
            ScheduledExecutorService timer,
            Listener listener) {
        this.jid = jid;
        this.nodes = List.copyOf(nodes);
        this.listener = listener;
        for (int i = 0; i < connections; i++) {
            lines.add(new BridgeConnection(this, secret, timer));
        }
        activeLine = lines.get(0);
    }

    String jid() {
        return jid;
    }

    /** Returns the number of configured nodes. */
    int nodes() {
        return nodes.size();
    }

    /** Returns whether all connections are established. */
    boolean isFullyConnected() {
        return lines.stream().allMatch(line -> line.node() != null);
    }

    void start() {
        lines.forEach(BridgeConnection::start);
    }

    void start(int connection) {
        lines.get(connection).start();
    }

    void close() {
        lines.forEach(BridgeConnection::close);
    }

    /**
     * Selects the node to which {@code line} connects next. The search starts after the node that it tried last, and
     * skips nodes that the bridge's other connections use.
     */
    InetSocketAddress next(BridgeConnection line) {
        lock.lock();
        try {
            InetSocketAddress last = line.target();
            int from = last == null ? lines.indexOf(line) : nodes.indexOf(last) + 1;
            for (int i = 0; i < nodes.size(); i++) {
                InetSocketAddress node = nodes.get((from + i) % nodes.size());
                if (lines.stream().noneMatch(other -> other != line && node.equals(other.target()))) {
                    return node;
                }
            }
            return nodes.get(from % nodes.size());
        } finally {
            lock.unlock();
        }
    }

    void connected(InetSocketAddress node) {
        follow();
        listener.connected(this, node);
    }

    void disconnected(InetSocketAddress node, String reason) {
        follow();
        listener.disconnected(this, node, reason);
    }

    private boolean hasStandby() {
        return lines.size() > 1;
    }

    private void follow() {
        if (hasStandby()) {
            outbox.switchConnection();
        }
    }

    /** Returns the number of resent stanzas. */
    long resentCount() {
        return outbox.resentCount();
    }

    /** Returns the number of received duplicates that were dropped. */
    long duplicateCount() {
        return duplicates.count();
    }

    /**
     * Waits until the bridge has handled all input on the connections that were opened before {@code line}, or until a
     * timeout. Stanzas thus stay in order when the server switches its deliveries to a newer connection.
     */
    void awaitOlder(BridgeConnection line) {
        long end = System.nanoTime() + DRAIN_TIMEOUT_NANOS;
        for (BridgeConnection other : lines) {
            while (other != line && other.isOlder(line) && !other.isIdle() && System.nanoTime() - end < 0) {
                LockSupport.parkNanos(POLL_INTERVAL_NANOS);
            }
        }
    }

    /** Handles a received stanza and returns the stanzas to send in response. */
    List<String> handle(String name, ReceivedStanza stanza) {
        String from = stanza.attribute("from");
        String id = stanza.attribute("id");
        String type = stanza.attribute("type");
        if (from == null) {
            return List.of();
        }
        if (name.equals("message") && "error".equals(type)) {
            listener.returned(this, from, String.valueOf(id));
        } else if (name.equals("message")) {
            if (!hasStandby() || id == null || duplicates.isNew(from, id)) {
                listener.message(this, from, stanza.body());
            }
        } else if (name.equals("iq") && "result".equals(type) && jid.endsWith("." + from)) {
            outbox.answered(String.valueOf(id));
        } else if (name.equals("iq") && ("get".equals(type) || "set".equals(type)) && id != null) {
            return List.of(answer(stanza));
        }
        return List.of();
    }

    private String answer(ReceivedStanza stanza) {
        return new BridgeIqRequest(
                        "set".equals(stanza.attribute("type")),
                        String.valueOf(stanza.attribute("from")),
                        stanza.attribute("to") == null ? jid : String.valueOf(stanza.attribute("to")),
                        String.valueOf(stanza.attribute("id")),
                        stanza.namespace(),
                        stanza.first().get("node"))
                .answer();
    }

    /** Sends a message. Returns false if it cannot be sent. */
    boolean send(String to, String id, String body) {
        return sendStanza(
                "<message from='" + jid + "' to='" + to + "' id='" + id + "'><body>" + body + "</body></message>");
    }

    boolean sendStanza(String stanza) {
        if (hasStandby()) {
            return outbox.send(stanza);
        }
        ResendQueue.Connection only = connection();
        return only != null && only.write(stanza);
    }

    private ResendQueue.@Nullable Connection connection() {
        BridgeConnection line = line();
        return line == null ? null : line.connection();
    }

    /**
     * Returns the connection through which the bridge sends, or null if none is established. The bridge keeps using the
     * same connection until it is lost.
     */
    private @Nullable BridgeConnection line() {
        BridgeConnection last = activeLine;
        if (last.node() != null) {
            return last;
        }
        for (BridgeConnection line : lines) {
            if (line.node() != null) {
                activeLine = line;
                return line;
            }
        }
        return null;
    }
}
