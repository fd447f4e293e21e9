package org.trestle.deploy.bridge;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLSocketFactory;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * A minimal client that simulates a call participant. It joins one room and resumes its session (XEP-0198) on the next
 * node when it loses its connection.
 */
final class SimulatedXmppClient {
    private static final int CONNECT_MILLIS = 1_000;
    private static final int READ_TIMEOUT_MILLIS = 4_000;
    private static final long RETRY_DELAY_MILLIS = 50;
    /** The number of stanzas after which the client requests an acknowledgement. */
    private static final int STANZAS_PER_ACK_REQUEST = 5;

    private static final String PING = "ping";
    private static final String MANAGEMENT = "urn:xmpp:sm:3";

    /** Receives the events of a client, on the client's thread or on the thread that sends through it. */
    interface Listener {
        /**
         * @param resumed true if the session was resumed; false if the client has started a new session and rejoined
         *     the room
         */
        void connected(SimulatedXmppClient person, InetSocketAddress node, boolean resumed);

        void disconnected(SimulatedXmppClient person, InetSocketAddress node, String reason);

        /** Called when a message is sent, or queued until the client is connected. */
        default void sent(SimulatedXmppClient person, String to, String id) {}

        /** Called when the server has acknowledged a message. */
        default void acknowledged(SimulatedXmppClient person, String to, String id) {}

        void message(SimulatedXmppClient person, ReceivedStanza message);

        void returned(SimulatedXmppClient person, String to, String id);

        /** Called for an unavailable presence. {@code from} is the occupant JID of the user who left. */
        void left(SimulatedXmppClient person, String from);

        /** Called when the client acknowledges everything that it has received so far. */
        default void confirms(SimulatedXmppClient person) {}

        /** The server has answered a ping that was created at {@code askedNanos}. */
        default void answered(SimulatedXmppClient person, long askedNanos) {}

        /** Called for the response to a {@linkplain SimulatedXmppClient#request request}. */
        default void response(SimulatedXmppClient person, ReceivedStanza iq) {}
    }

    /** An unacknowledged stanza. {@code to} and {@code id} are set only for a message. */
    private record PendingStanza(String stanza, @Nullable String to, String id, long nanos) {
        PendingStanza(String stanza, @Nullable String to, String id) {
            this(stanza, to, id, System.nanoTime());
        }
    }

    private final String account;
    private final String resource;
    private final String password;
    private final @Nullable String room;
    private final List<InetSocketAddress> nodes;
    private final SSLSocketFactory tls;
    private final ScheduledExecutorService timer;
    private final Listener listener;
    private final ReentrantLock writing = new ReentrantLock();
    /** The unacknowledged stanzas, oldest first. {@link #writing} guards the queue and the counters. */
    private final Deque<PendingStanza> unacknowledged = new ArrayDeque<>();

    private int acknowledged;
    private int sinceAckRequest;
    private boolean open;
    private int handled;
    private volatile @Nullable String session;
    private volatile @Nullable Socket socket;
    private volatile @Nullable InetSocketAddress node;
    private volatile boolean closed;
    private volatile long connectingSince;
    private volatile long acknowledgedThrough = System.nanoTime();
    private final AtomicInteger next = new AtomicInteger();

    /** @param room the JID of the room to join, or null for none; the user's name is used as the nickname */
    SimulatedXmppClient(
            String account,
            String password,
            @Nullable String room,
            List<InetSocketAddress> nodes,
            SSLSocketFactory tls,
            ScheduledExecutorService timer,
            Listener listener) {
        this(account, "call", password, room, nodes, tls, timer, listener);
    }

    SimulatedXmppClient(
            String account,
            String resource,
            String password,
            @Nullable String room,
            List<InetSocketAddress> nodes,
            SSLSocketFactory tls,
            ScheduledExecutorService timer,
            Listener listener) {
        this.account = account;
        this.resource = resource;
        this.password = password;
        this.room = room;
        this.nodes = List.copyOf(nodes);
        this.tls = tls;
        this.timer = timer;
        this.listener = listener;
    }

    String name() {
        return account.substring(0, account.indexOf('@'));
    }

    /** Returns the full JID. */
    String jid() {
        return account + "/" + resource;
    }

    private String domain() {
        return account.substring(account.indexOf('@') + 1);
    }

    /** Returns the connected node, or null. */
    @Nullable
    InetSocketAddress node() {
        return node;
    }

    void start() {
        Thread thread = new Thread(this::connectAndRead, "person-" + account);
        thread.setDaemon(true);
        thread.start();
    }

    void close() {
        closed = true;
        Socket connection = socket;
        if (connection != null) {
            writing.lock();
            try {
                write(connection, "</stream:stream>");
                connection.close();
            } catch (IOException gone) {
                // The connection is already closed.
            } finally {
                writing.unlock();
            }
        }
    }

    /** Drops the connection and resumes on the preferred node, unless the client is already connected to it. */
    void reconnectToPreferredNode() throws IOException {
        Socket connection = socket;
        if (connection != null && node != null && !nodes.get(0).equals(node)) {
            next.set(0);
            connection.close();
        }
    }

    private void connectAndRead() {
        InetSocketAddress target = nodes.get(next.getAndIncrement() % nodes.size());
        String reason = "closed by the node";
        connectingSince = System.nanoTime();
        try {
            run(target);
        } catch (IOException | XMLStreamException | NoSuchElementException failure) {
            reason = String.valueOf(failure.getMessage()).replaceAll("(?s).*Message: ", "");
        }
        boolean wasConnected = node != null;
        node = null;
        writing.lock();
        try {
            open = false;
        } finally {
            writing.unlock();
        }
        if (wasConnected && !closed) {
            listener.disconnected(this, target, reason);
        }
        if (!closed) {
            timer.schedule(this::start, wasConnected ? 0 : RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void run(InetSocketAddress target) throws IOException, XMLStreamException {
        try (Socket plain = new Socket()) {
            plain.setTcpNoDelay(true);
            plain.connect(target, CONNECT_MILLIS);
            plain.setSoTimeout(READ_TIMEOUT_MILLIS);
            Socket connection = tls.createSocket(plain, domain(), target.getPort(), true);
            socket = connection;
            header(connection);
            String proof = Base64.getEncoder()
                    .encodeToString(("\0" + name() + "\0" + password).getBytes(StandardCharsets.UTF_8));
            write(connection, "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>" + proof + "</auth>");
            header(connection, "success");
            header(connection);
            XMLStreamReader in = header(connection, "features");
            boolean resumed = resume(connection, in);
            if (!resumed) {
                startSession(connection, in);
            }
            node = target;
            listener.connected(this, target, resumed);
            while (in.hasNext()) {
                if (in.next() == XMLStreamConstants.START_ELEMENT) {
                    handleElement(connection, in);
                }
            }
        }
    }

    private void header(Socket connection) throws IOException {
        write(
                connection,
                "<?xml version='1.0'?><stream:stream xmlns='jabber:client' version='1.0'"
                        + " xmlns:stream='http://etherx.jabber.org/streams' to='" + domain() + "'>");
    }

    /** Parses a new stream up to the end of the element {@code until}. */
    private static XMLStreamReader header(Socket connection, String until) throws IOException, XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        InputStream bytes = connection.getInputStream();
        XMLStreamReader in = factory.createXMLStreamReader(bytes, "UTF-8");
        while (in.hasNext()) {
            int event = in.next();
            if (event == XMLStreamConstants.START_ELEMENT
                    && (in.getLocalName().equals("failure") || in.getLocalName().equals("error"))) {
                in.nextTag();
                throw new IOException("the node refused: " + in.getLocalName());
            }
            if (event == XMLStreamConstants.END_ELEMENT && in.getLocalName().equals(until)) {
                return in;
            }
        }
        throw new IOException("the node closed the stream");
    }

    private static ReceivedStanza next(XMLStreamReader in) throws XMLStreamException {
        while (in.next() != XMLStreamConstants.START_ELEMENT) {
            // Skip white space.
        }
        return ReceivedStanza.read(in);
    }

    private boolean resume(Socket connection, XMLStreamReader in) throws IOException, XMLStreamException {
        String known = session;
        if (known == null) {
            return false;
        }
        write(connection, "<resume xmlns='" + MANAGEMENT + "' previd='" + known + "' h='" + handled + "'/>");
        ReceivedStanza answer = next(in);
        if (!answer.name().equals("resumed")) {
            session = null;
            return false;
        }
        writing.lock();
        try {
            acknowledged(Integer.parseInt(String.valueOf(answer.attribute("h"))));
            for (PendingStanza each : unacknowledged) {
                write(connection, each.stanza());
            }
            open = true;
        } finally {
            writing.unlock();
        }
        return true;
    }

    private void startSession(Socket connection, XMLStreamReader in) throws IOException, XMLStreamException {
        write(
                connection,
                "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>" + "<enable xmlns='" + MANAGEMENT + "' resume='true'/>");
        if (!"result".equals(next(in).attribute("type"))) {
            throw new IOException("the node refused to bind a resource");
        }
        ReceivedStanza answer = next(in);
        while (!answer.name().equals("enabled")) {
            // Handle a stanza from another user that arrives before <enabled/>. Stream management does not count it.
            stanza(answer);
            answer = next(in);
        }
        session = answer.attribute("id");
        writing.lock();
        try {
            handled = 0;
            acknowledged = 0;
            unacknowledged.clear();
            open = true;
            send("<presence/>");
            if (room != null) {
                // The presence has no MUC element, so a room that it creates is unlocked immediately (XEP-0045 10.1.2).
                send("<presence to='" + room + "/" + name() + "'/>");
            }
        } finally {
            writing.unlock();
        }
    }

    private void handleElement(Socket connection, XMLStreamReader in) throws XMLStreamException, IOException {
        ReceivedStanza received = ReceivedStanza.read(in);
        switch (received.name()) {
            case "r" -> {
                listener.confirms(this);
                write(connection, "<a xmlns='" + MANAGEMENT + "' h='" + handled + "'/>");
            }
            case "a" -> {
                writing.lock();
                try {
                    acknowledged(Integer.parseInt(String.valueOf(received.attribute("h"))));
                } finally {
                    writing.unlock();
                }
            }
            case "error" -> {
                // A conflict error means that another client has bound this full JID. Do not reconnect, because that
                // would replace the other client's session.
                closed |= received.content().startsWith("<conflict ");
                throw new IOException(received.content().replaceAll("^<([a-z-]+).*", "$1"));
            }
            default -> {
                handled++;
                stanza(received);
            }
        }
    }

    private void stanza(ReceivedStanza stanza) {
        String from = String.valueOf(stanza.attribute("from"));
        String type = stanza.attribute("type");
        String id = String.valueOf(stanza.attribute("id"));
        if (stanza.name().equals("message") && "error".equals(type)) {
            listener.returned(this, from, id);
        } else if (stanza.name().equals("message")) {
            listener.message(this, stanza);
        } else if (stanza.name().equals("presence") && "unavailable".equals(type)) {
            listener.left(this, from);
        } else if (stanza.name().equals("iq") && "get".equals(type)) {
            send("<iq type='result' id='" + id + "' to='" + from + "'/>");
        } else if (stanza.name().equals("iq") && id.startsWith(PING)) {
            listener.answered(this, Long.parseLong(id.substring(PING.length())));
        } else if (stanza.name().equals("iq")) {
            listener.response(this, stanza);
        }
    }

    /**
     * Removes the stanzas that the server has acknowledged from the queue. The caller must hold the lock
     * {@link #writing}.
     */
    private void acknowledged(int count) {
        for (; acknowledged < count && !unacknowledged.isEmpty(); acknowledged++) {
            PendingStanza taken = unacknowledged.remove();
            acknowledgedThrough = taken.nanos();
            if (taken.to() != null) {
                listener.acknowledged(this, taken.to(), taken.id());
            }
        }
    }

    /** Sends a message to the room or to one user. It is resent after a resumption until the server acknowledges it. */
    void message(String to, String id, String body) {
        String type = to.equals(room) ? "groupchat" : "chat";
        listener.sent(this, to, id);
        send(new PendingStanza(
                "<message type='" + type + "' to='" + to + "' id='" + id + "'><body>" + body + "</body></message>",
                to,
                id));
    }

    /**
     * Pings the server if the client is connected. With regular pings, a long silence on the connection means that the
     * node has failed.
     */
    void ping() {
        if (node != null) {
            send("<iq type='get' id='" + PING + System.nanoTime() + "' to='" + domain()
                    + "'><ping xmlns='urn:xmpp:ping'/></iq>");
        }
    }

    /** Pings the server and requests an acknowledgement at once, if the client is connected. */
    void requestAcknowledgement() {
        writing.lock();
        try {
            sinceAckRequest = STANZAS_PER_ACK_REQUEST;
            ping();
        } finally {
            writing.unlock();
        }
    }

    /** Sends an IQ request. */
    void request(String iq) {
        send(iq);
    }

    /** Joins a room, or changes the presence there. */
    void presence(String inRoom, String status) {
        send("<presence to='" + inRoom + "/" + name() + "'><status>" + status + "</status></presence>");
    }

    void leave(String inRoom) {
        send("<presence type='unavailable' to='" + inRoom + "/" + name() + "'/>");
    }

    /** When the current connection attempt began, by {@link System#nanoTime}. */
    long connectingSince() {
        return connectingSince;
    }

    /** Whether the client is connected and the server has acknowledged a stanza that was created after {@code nanos}. */
    boolean isAcknowledgedSince(long nanos) {
        return node != null && acknowledgedThrough - nanos > 0;
    }

    private void send(String stanza) {
        send(new PendingStanza(stanza, null, ""));
    }

    private void send(PendingStanza sent) {
        String stanza = sent.stanza();
        writing.lock();
        try {
            unacknowledged.add(sent);
            Socket connection = socket;
            if (open && connection != null) {
                boolean asks = ++sinceAckRequest >= STANZAS_PER_ACK_REQUEST;
                sinceAckRequest = asks ? 0 : sinceAckRequest;
                write(connection, asks ? stanza + "<r xmlns='" + MANAGEMENT + "'/>" : stanza);
            }
        } catch (IOException lost) {
            // The connection is lost. The stanza stays queued and is resent on the next connection.
        } finally {
            writing.unlock();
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
}
