package org.trestle.deploy.support.client;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/**
 * A user who continuously sends messages over direct TLS and requests an acknowledgement for each (XEP-0198). It
 * reconnects to the next node when its connection ends or is silent for a few seconds.
 */
public final class ChatTrafficClient implements AutoCloseable {
    private static final int SILENCE_MILLIS = 5_000;
    private static final long PAUSE_NANOS = 100_000_000;
    private static final String SM = " xmlns='urn:xmpp:sm:3'";
    private static final XMLInputFactory XML = XMLInputFactory.newDefaultFactory();

    static {
        XML.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    }

    private final String name;
    private final String password;
    private final List<NodeProcess> nodes;
    private final MessageTracker tracker;
    private final Thread thread;
    private volatile boolean closed;
    private int next;

    // The state of the current connection, guarded by this.
    private @Nullable Socket socket;
    private boolean ready;
    private final Queue<MessageTracker.TrackedMessage> unacknowledged = new ArrayDeque<>();
    private long confirmed;
    private long received;

    public ChatTrafficClient(String name, String password, List<NodeProcess> nodes, int first, MessageTracker tracker) {
        this.name = name;
        this.password = password;
        this.nodes = nodes;
        this.next = first;
        this.tracker = tracker;
        this.thread = new Thread(this::runUntilClosed, "correspondent-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    String name() {
        return name;
    }

    public synchronized boolean ready() {
        return ready;
    }

    /** Sends one message if the client is connected. */
    public void write(String to) {
        synchronized (this) {
            if (!ready) {
                return;
            }
            MessageTracker.TrackedMessage tracked = tracker.write(name, to);
            unacknowledged.add(tracked);
            try {
                send("<message type='chat' id='" + tracked.id + "' to='" + to + "@" + ProcessCluster.DOMAIN + "'><body>"
                        + tracked.id + "</body></message><r" + SM + "/>");
            } catch (IOException lost) {
                drop();
            }
        }
    }

    @Override
    public void close() throws InterruptedException {
        closed = true;
        synchronized (this) {
            if (ready) {
                try {
                    send("</stream:stream>"); // Close gracefully, so that nothing is redelivered.
                } catch (IOException lost) {
                    drop();
                }
            }
        }
        thread.join(SILENCE_MILLIS);
        synchronized (this) {
            drop();
        }
    }

    private void runUntilClosed() {
        while (!closed) {
            NodeProcess node = nodes.get(next++ % nodes.size());
            try {
                converse(node);
            } catch (IOException | XMLStreamException ended) {
                // Failures are expected in these tests. Try the next node.
            }
            synchronized (this) {
                drop();
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private void converse(NodeProcess node) throws IOException, XMLStreamException {
        try (Socket connection = new DirectTls("xmpp-client").createSocket(node.address(), node.clientPort())) {
            connection.setSoTimeout(SILENCE_MILLIS);
            connection.setTcpNoDelay(true);
            synchronized (this) {
                socket = connection;
            }
            XMLStreamReader in = open(connection);
            sendLocked(RawClient.plainAuth(name, password));
            await(in, "success");
            in = open(connection);
            sendLocked("<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
            await(in, "iq");
            skip(in);
            sendLocked("<enable" + SM + "/>");
            await(in, "enabled");
            skip(in);
            tracker.arrived(name, node);
            synchronized (this) {
                unacknowledged.clear();
                confirmed = 0;
                received = 0;
                send("<presence/>");
                unacknowledged.add(MessageTracker.NONE);
                ready = true;
            }
            while (in.hasNext()) {
                int event = in.next();
                if (event == XMLStreamConstants.START_ELEMENT) {
                    element(in);
                } else if (event == XMLStreamConstants.END_ELEMENT) {
                    return;
                }
            }
        }
    }

    private XMLStreamReader open(Socket connection) throws IOException, XMLStreamException {
        sendLocked("<?xml version='1.0'?><stream:stream xmlns='jabber:client' version='1.0' to='"
                + ProcessCluster.DOMAIN + "' xmlns:stream='http://etherx.jabber.org/streams'>");
        XMLStreamReader in = XML.createXMLStreamReader(connection.getInputStream(), "UTF-8");
        await(in, "stream");
        await(in, "features");
        skip(in);
        return in;
    }

    private void element(XMLStreamReader in) throws XMLStreamException, IOException {
        String kind = in.getLocalName();
        String id = in.getAttributeValue(null, "id");
        String type = in.getAttributeValue(null, "type");
        switch (kind) {
            case "a" -> acknowledged(Long.parseLong(in.getAttributeValue(null, "h")));
            case "r" -> sendLocked("<a" + SM + " h='" + received + "'/>");
            case "message" -> {
                received++;
                if (id != null && "error".equals(type)) {
                    tracker.returned(id);
                } else if (id != null) {
                    tracker.delivered(id);
                }
            }
            case "iq" -> {
                received++;
                if ("get".equals(type)) {
                    synchronized (this) {
                        send("<iq type='result' id='" + id + "'/>");
                        unacknowledged.add(MessageTracker.NONE);
                    }
                }
            }
            case "presence" -> received++;
            default -> throw new IOException("the stream ends: " + kind);
        }
        skip(in);
    }

    private synchronized void acknowledged(long handled) {
        for (; confirmed < handled; confirmed++) {
            MessageTracker.TrackedMessage tracked = unacknowledged.poll();
            if (tracked != null) {
                tracker.acknowledged(tracked);
            }
        }
    }

    private void await(XMLStreamReader in, String wanted) throws XMLStreamException, IOException {
        while (in.next() != XMLStreamConstants.START_ELEMENT) {
            // Skip the XML declaration and white space.
        }
        if (!in.getLocalName().equals(wanted)) {
            throw new IOException("expected " + wanted + ", got " + in.getLocalName());
        }
    }

    /** Skips to the end of the current element. */
    private static void skip(XMLStreamReader in) throws XMLStreamException {
        for (int depth = 1; depth > 0; ) {
            int event = in.next();
            depth += event == XMLStreamConstants.START_ELEMENT ? 1 : event == XMLStreamConstants.END_ELEMENT ? -1 : 0;
        }
    }

    private synchronized void sendLocked(String text) throws IOException {
        send(text);
    }

    private void send(String text) throws IOException {
        Socket open = socket;
        if (open == null) {
            throw new IOException("not connected");
        }
        open.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        open.getOutputStream().flush();
    }

    private void drop() {
        ready = false;
        Socket open = socket;
        socket = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException alreadyGone) {
                // The socket is already closed.
            }
        }
    }
}
