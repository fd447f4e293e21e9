package org.trestle.deploy.bridge;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/** One connection of a {@link SimulatedCallBridge}. It reconnects to the next node when it loses its current one. */
final class BridgeConnection {
    private static final int CONNECT_TIMEOUT_MILLIS = 1000;
    private static final int HANDSHAKE_TIMEOUT_MILLIS = 5000;
    private static final long RETRY_DELAY_MILLIS = 100;

    private final SimulatedCallBridge bridge;
    private final String secret;
    private final ScheduledExecutorService timer;
    private final ReentrantLock writing = new ReentrantLock();
    private volatile @Nullable Socket socket;
    private volatile @Nullable InetSocketAddress target;
    private volatile @Nullable InetSocketAddress node;
    private volatile ResendQueue.@Nullable Connection open;
    private volatile boolean closed;
    private volatile boolean idle;
    private volatile long connectedNanos;
    private int refused;

    BridgeConnection(SimulatedCallBridge bridge, String secret, ScheduledExecutorService timer) {
        this.bridge = bridge;
        this.secret = secret;
        this.timer = timer;
    }

    /** Returns the connected node, or null. */
    @Nullable
    InetSocketAddress node() {
        return node;
    }

    /** Returns the node of the current connection or attempt, or null before the first attempt. */
    @Nullable
    InetSocketAddress target() {
        return target;
    }

    boolean isOlder(BridgeConnection other) {
        return node != null && connectedNanos - other.connectedNanos < 0;
    }

    /** Returns whether all received input has been handled. */
    boolean isIdle() {
        Socket connection = socket;
        try {
            return node == null
                    || connection == null
                    || (idle && connection.getInputStream().available() == 0);
        } catch (IOException gone) {
            return true;
        }
    }

    /** Marks the connection as idle while it waits for input. */
    private final class IdleTrackingStream extends FilterInputStream {
        IdleTrackingStream(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            idle = true;
            try {
                return super.read(bytes, from, length);
            } finally {
                idle = false;
            }
        }
    }

    void start() {
        Thread thread = new Thread(this::connectAndRead, "bridge-" + bridge.jid());
        thread.setDaemon(true);
        thread.start();
    }

    void close() {
        closed = true;
        drop(socket);
    }

    private void connectAndRead() {
        InetSocketAddress next = bridge.next(this);
        target = next;
        String reason = "closed by the node";
        try {
            run(next);
        } catch (IOException | XMLStreamException failure) {
            reason = describe(failure);
        } catch (RuntimeException e) {
            // The bridge reconnects, so that one stanza that it cannot handle does not stop it.
            reason = "internal error: " + e;
        }
        boolean wasConnected = node != null;
        open = null;
        node = null;
        drop(socket);
        if (wasConnected && !closed) {
            bridge.disconnected(next, reason);
        }
        refused = wasConnected ? 0 : refused + 1;
        if (!closed) {
            long pause = wasConnected || refused % bridge.nodes() != 0 ? 0 : RETRY_DELAY_MILLIS;
            timer.schedule(this::start, pause, TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the exception's message without the document position that the parser prepends. */
    private static String describe(Exception failure) {
        String message = String.valueOf(failure.getMessage());
        int at = message.lastIndexOf("Message: ");
        return at < 0 ? message : message.substring(at + "Message: ".length());
    }

    private void run(InetSocketAddress next) throws IOException, XMLStreamException {
        try (Socket connection = new Socket()) {
            connection.setTcpNoDelay(true);
            connection.connect(next, CONNECT_TIMEOUT_MILLIS);
            connection.setSoTimeout(HANDSHAKE_TIMEOUT_MILLIS);
            socket = connection;
            XMLStreamReader in = ComponentHandshake.perform(
                    new IdleTrackingStream(connection.getInputStream()),
                    connection.getOutputStream(),
                    bridge.jid(),
                    secret);
            connection.setSoTimeout(0);
            connectedNanos = System.nanoTime();
            open = text -> tryToWrite(connection, text);
            node = next;
            bridge.connected(next);
            while (in.hasNext()) {
                if (in.next() == XMLStreamConstants.START_ELEMENT) {
                    stanza(in);
                }
            }
        }
    }

    private void stanza(XMLStreamReader in) throws XMLStreamException, IOException {
        String name = in.getLocalName();
        if (name.equals("error")) {
            throw new IOException("stream error: " + ComponentHandshake.firstChild(in));
        }
        ReceivedStanza stanza = ReceivedStanza.read(in);
        bridge.awaitOlder(this);
        bridge.handle(name, stanza).forEach(bridge::sendStanza);
    }

    /** Returns the established connection, or null while disconnected. */
    ResendQueue.@Nullable Connection connection() {
        return open;
    }

    private boolean tryToWrite(Socket connection, String text) {
        try {
            write(connection, text);
            return true;
        } catch (IOException lost) {
            return false;
        }
    }

    private void write(Socket connection, String text) throws IOException {
        writing.lock();
        try {
            OutputStream out = connection.getOutputStream();
            out.write(text.getBytes(StandardCharsets.UTF_8));
            out.flush();
        } finally {
            writing.unlock();
        }
    }

    private static void drop(@Nullable Socket connection) {
        if (connection != null) {
            try {
                connection.close();
            } catch (IOException alreadyGone) {
                // The socket is already closed.
            }
        }
    }
}
