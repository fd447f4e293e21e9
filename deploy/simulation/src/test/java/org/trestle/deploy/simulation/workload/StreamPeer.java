package org.trestle.deploy.simulation.workload;

import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.StanzaCopies;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/** A peer that keeps one XML stream open, to any node that accepts it. */
abstract class StreamPeer extends Peer {
    private static final int CHECK_INTERVAL_MILLIS = 500;

    private final long timeoutMillis;
    private @Nullable SimSocket socket;
    private Tokenizer tokenizer;
    private SimNode node;
    private SimHost process;
    private long waitingSinceMillis = -1;
    private int offlineMillis;

    private boolean hasLoggedOut;
    private boolean isAway;
    private boolean isReadingLimited;
    private boolean isTimeoutSuspended;

    StreamPeer(World world, History history, SimCluster cluster, String name) {
        super(world, history, cluster, name);
        // The server answers a request for an acknowledgement within 4 s. Some clients give up earlier.
        this.timeoutMillis = world.chance(50) ? 1_000 : 4_500;
    }

    abstract SimSocket open(SimNode target);

    /** Starts the negotiation on a new connection. */
    abstract void connected();

    abstract void header(StartTag header);

    abstract void element(Element element);

    /** Sends a request that a live server answers. */
    abstract void probe();

    void disconnected(String reason) {}

    /** Returns whether {@link StanzaCopies} learns what this peer is sent. */
    boolean recordsCopies() {
        return true;
    }

    @Override
    final SimNode node() {
        return node;
    }

    @Override
    final boolean isConnected() {
        return online && !process.isDead();
    }

    @Override
    final void start() {
        connect();
        check();
    }

    private void connect() {
        if (!hasLoggedOut && !isAway && socket == null) {
            connectTo(nextNode());
        }
    }

    SimNode nextNode() {
        return world.any(cluster.nodes());
    }

    /** Opens a connection. Only a peer that has been {@linkplain #start started} also checks it periodically. */
    final void connectTo(SimNode target) {
        node = target;
        process = node.host();
        SimSocket opened = open(node);
        socket = opened;
        String nodeName = node.toString();
        if (recordsCopies()) {
            opened.peer().observe(bytes -> {
                world.copies().record(StanzaCopies.Way.WRITTEN, nodeName, bytes);
                if (socket != opened) {
                    world.trace(() -> "  " + name + " never reads from " + nodeName + " "
                            + new String(bytes, StandardCharsets.UTF_8));
                }
            });
        }
        tokenizer = new Tokenizer(XmlLimits.AFTER_AUTHENTICATION);
        opened.reader(new SimSocket.Reader() {
            @Override
            public void read(byte[] bytes) {
                world.trace(() -> "  " + name + " < " + node + " " + new String(bytes, StandardCharsets.UTF_8));
                waitingSinceMillis = online ? -1 : world.millis();
                tokenizer.append(Unpooled.wrappedBuffer(bytes));
                for (Token token; socket == opened && (token = tokenizer.next()) != null; ) {
                    handle(token);
                }
            }

            @Override
            public void closed() {
                disconnect("closed", true);
            }
        });
        expectInput();
        connected();
    }

    private void handle(Token token) {
        if (token instanceof Token.Header header) {
            header(header.tag());
        } else if (token instanceof Token.Child child && !child.tag().is("error", Namespaces.STREAM)) {
            boolean wasOnline = online;
            element(child.element());
            if (isStopped() && online && !wasOnline) {
                stop();
            }
            if (isReadingLimited && online && !wasOnline) {
                limitReading(0);
            }
        } else if (token instanceof Token.Violation violation) {
            world.fail(name + " received malformed XML: " + violation);
        } else {
            hasLoggedOut |= isStopped() && token instanceof Token.Close;
            disconnect("stream-ended", true);
        }
    }

    final void restartStream() {
        tokenizer.restart(XmlLimits.AFTER_AUTHENTICATION);
    }

    final void write(String xml) {
        if (socket != null) {
            world.trace(() -> "  " + name + " > " + node + " " + xml);
            socket.write(xml.getBytes(StandardCharsets.UTF_8));
        }
    }

    final void expectInput() {
        if (waitingSinceMillis < 0) {
            waitingSinceMillis = world.millis();
        }
    }

    private void check() {
        if (hasLoggedOut) {
            return;
        }
        if (isTimeoutSuspended || (isReadingLimited && isServed())) {
            waitingSinceMillis = -1;
        }
        if (socket != null && waitingSinceMillis >= 0 && world.millis() - waitingSinceMillis > timeoutMillis()) {
            disconnect("timeout", world.chance(50));
        } else if (online && !isStopped() && waitingSinceMillis < 0) {
            probe();
        }
        world.after(CHECK_INTERVAL_MILLIS, 2 * CHECK_INTERVAL_MILLIS, this::check);
    }

    long timeoutMillis() {
        return timeoutMillis;
    }

    /** While this is on, the peer does not give up a silent connection. */
    final void suspendTimeout(boolean on) {
        isTimeoutSuspended = on;
    }

    /** The peer reads the rest of a connection that has broken, so it notices that as early as any other peer. */
    @Override
    void limitReading(int bytes) {
        isReadingLimited = true;
        if (isServed()) {
            socket.limitReading(bytes);
        } else if (socket != null) {
            socket.readFreely();
        }
    }

    @Override
    final void readFreely() {
        isReadingLimited = false;
        if (socket != null) {
            socket.readFreely();
        }
    }

    final boolean isReadingLimited() {
        return isReadingLimited;
    }

    /** Returns whether the peer is online, and a running process has the other end of its connection open. */
    final boolean isServed() {
        return online && process.isRunning() && !socket.peer().isClosed();
    }

    @Override
    final void stayAway(boolean on) {
        isAway = on;
        if (on) {
            disconnect("broken", true);
        } else {
            connect();
        }
    }

    /** Makes the peer wait this long before it next connects. */
    final void delayReconnection(int millis) {
        offlineMillis = millis;
    }

    /** Drops the connection, with or without notice to the server, and connects again. */
    final void disconnect(String reason, boolean notify) {
        if (socket == null) {
            return;
        }
        if (notify) {
            socket.close();
        } else {
            socket.vanish();
        }
        socket = null;
        waitingSinceMillis = -1;
        disconnected(reason);
        int delay = offlineMillis;
        world.after(delay, delay + (online ? 30 : 300), this::connect);
        offlineMillis = 0;
        online = false;
    }

    /** Writes its last output and closes the connection, without waiting for an answer. */
    final void quit(String lastOutput) {
        super.stop();
        hasLoggedOut = true;
        write(lastOutput);
        disconnect("quit", true);
    }

    /** Ends the stream for good. A peer that is offline, or loses its connection meanwhile, reconnects to do that. */
    @Override
    void stop() {
        super.stop();
        if (online) {
            write("</stream:stream>");
        }
    }
}
