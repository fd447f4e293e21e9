package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;
import org.trestle.deploy.bench.client.ScramClient;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/** A client in an office. It logs in with SASL2 over direct TLS, reads and acknowledges everything, and can resume its session. */
final class OfficeDevice implements AutoCloseable {
    static final String ADDRESS = "127.0.9.1";
    static final String SUCCESS = "success";

    enum Mechanism {
        PLAIN("PLAIN"),
        SCRAM("SCRAM-SHA-1"),
        TOKEN("HT-SHA-256-NONE");

        final String saslName;

        Mechanism(String saslName) {
            this.saslName = saslName;
        }
    }

    private static final DirectTls TLS = new DirectTls("xmpp-client");
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    final String user;
    final String domain;
    private final String password;
    private final Predicate<String> isKept;
    private final String installation = UUID.randomUUID().toString();
    private final List<String> received = new ArrayList<>();
    private final AtomicInteger handled = new AtomicInteger();

    /** The stanzas of the session, and the lock that keeps them in the order in which they were written. */
    private final List<String> sent = new ArrayList<>();

    private String token = "";
    private String sessionId = "";
    private int requests;
    private @Nullable InetSocketAddress edge;
    private volatile Socket socket = new Socket();
    private Thread reader = new Thread(() -> {});

    /** @param isKept selects the stanzas that the device remembers */
    OfficeDevice(String user, String domain, String password, Predicate<String> isKept) {
        this.user = user;
        this.domain = domain;
        this.password = password;
        this.isKept = isKept;
    }

    String jid() {
        return user + "@" + domain;
    }

    /** Makes all connections go to an edge, which chooses the node. */
    void connectThrough(EdgeProcess proxy) {
        edge = proxy.clients();
    }

    boolean usesEdge() {
        return edge != null;
    }

    /** Starts a session. Returns {@link #SUCCESS} or the SASL condition, and throws if the node ends the connection instead. */
    String logIn(NodeProcess node, Mechanism mechanism) throws IOException, InterruptedException {
        disconnect();
        handled.set(0);
        sent.clear();
        String answer = authenticate(
                node,
                mechanism,
                "<bind xmlns='urn:xmpp:bind:0'><enable xmlns='urn:xmpp:sm:3' resume='true'/></bind>"
                        + "<request-token xmlns='urn:xmpp:fast:0' mechanism='" + Mechanism.TOKEN.saslName + "'/>");
        if (!answer.startsWith("<success")) {
            return answer.replaceAll("(?s)<failure [^>]*><([a-z-]+).*", "$1");
        }
        assertTrue(answer.contains("<enabled"), answer);
        sessionId = RawClient.attribute(answer.substring(answer.indexOf("<enabled")), "id");
        token = answer.contains("<token") ? RawClient.attribute(answer, "token") : "";
        return SUCCESS;
    }

    /** Resumes the session, and resends what the node has not handled (XEP-0198 5). Returns {@link #SUCCESS} or the node's answer. */
    String resume(NodeProcess node, Mechanism mechanism) throws IOException, InterruptedException {
        disconnect();
        String answer = authenticate(
                node, mechanism, "<resume xmlns='urn:xmpp:sm:3' previd='" + sessionId + "' h='" + handled + "'/>");
        return answer.contains("<resumed") ? SUCCESS : answer;
    }

    private String authenticate(NodeProcess node, Mechanism mechanism, String inline) throws IOException {
        socket = TLS.createSocket();
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.setTcpNoDelay(true);
        socket.bind(new InetSocketAddress(ADDRESS, 0));
        socket.connect(usesEdge() ? edge : new InetSocketAddress(node.address(), node.clientPort()));
        ScramClient scram = new ScramClient(user, password, new HashMap<>());
        String initial = switch (mechanism) {
            case PLAIN -> base64("\0" + user + "\0" + password);
            case SCRAM -> scram.initialResponse();
            case TOKEN ->
                base64(user + "\0"
                        + new String(
                                Hmac.of("HmacSHA256", bytes(token), bytes("Initiator")), StandardCharsets.ISO_8859_1));
        };
        write("<stream:stream to='" + domain
                + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>"
                + "<authenticate xmlns='urn:xmpp:sasl:2' mechanism='" + mechanism.saslName + "'><initial-response>"
                + initial
                + "</initial-response><user-agent id='" + installation + "'/>" + inline + "</authenticate>");
        ElementReader input = new ElementReader(socket.getInputStream());
        while (true) {
            String element = input.next();
            if (element.startsWith("<challenge")) {
                write(scram.response(element).replace("urn:ietf:params:xml:ns:xmpp-sasl", "urn:xmpp:sasl:2"));
            } else if (element.startsWith("<stream:error")) {
                throw new IOException(element);
            } else if (element.startsWith("<failure")) {
                close();
                return element;
            } else if (element.startsWith("<success")) {
                socket.setSoTimeout(0);
                if (element.contains("<resumed")) {
                    int count =
                            Integer.parseInt(RawClient.attribute(element.substring(element.indexOf("<resumed")), "h"));
                    write(String.join("", sent.subList(count, sent.size())));
                }
                reader = new Thread(() -> read(input), user);
                reader.setDaemon(true);
                reader.start();
                return element;
            }
        }
    }

    private void read(ElementReader input) {
        try {
            while (true) {
                String element = input.next();
                if (element.startsWith("<r ")) {
                    write("<a xmlns='urn:xmpp:sm:3' h='" + handled + "'/>");
                    continue;
                }
                if (element.startsWith("<presence") || element.startsWith("<message") || element.startsWith("<iq")) {
                    handled.incrementAndGet();
                }
                if (isKept.test(element)) {
                    keep(element);
                }
                if (element.startsWith("<iq") && element.contains("urn:xmpp:ping") && element.contains("type='get'")) {
                    send("<iq type='result' id='" + RawClient.attribute(element, "id") + "' to='"
                            + RawClient.attribute(element, "from") + "'/>");
                }
            }
        } catch (IOException ended) {
            keep("<!-- " + ended + " -->");
        }
    }

    private void keep(String element) {
        synchronized (received) {
            received.add(element);
            received.notifyAll();
        }
    }

    /** Sends one stanza. */
    void send(String stanza) throws IOException {
        synchronized (sent) {
            sent.add(stanza);
            write(stanza);
        }
    }

    private void write(String xml) throws IOException {
        socket.getOutputStream().write(bytes(xml));
    }

    /** Sends a request, and returns its result or error. */
    String ask(String type, String to, String payload) throws IOException, InterruptedException {
        String id = "id='request" + ++requests + "'";
        send("<iq type='" + type + "' " + id + " to='" + to + "'>" + payload + "</iq>");
        return await(id);
    }

    /** Returns the first element of the day that contains the text, and waits for it if necessary. */
    String await(String text) throws InterruptedException {
        return await(text, 0);
    }

    /** Like {@link #await(String)}, but skips that many of the {@link #received} elements. */
    String await(String text, int skipped) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        synchronized (received) {
            for (int next = skipped; ; next++) {
                while (next == received.size()) {
                    long remaining = deadline - System.nanoTime();
                    assertTrue(
                            remaining > 0,
                            () -> user + " has not received " + text + "; the last elements: "
                                    + received.subList(Math.max(0, received.size() - 4), received.size()));
                    TimeUnit.NANOSECONDS.timedWait(received, remaining);
                }
                if (received.get(next).contains(text)) {
                    return received.get(next);
                }
            }
        }
    }

    List<String> received() {
        synchronized (received) {
            return List.copyOf(received);
        }
    }

    private void disconnect() throws IOException, InterruptedException {
        close();
        reader.join();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(bytes(text));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Splits a node's output into the children of the stream. A node escapes angle brackets in texts and attributes. */
    private static final class ElementReader {
        private final InputStream input;
        private final byte[] buffer = new byte[8192];
        private String unread = "";
        private int position;

        ElementReader(InputStream input) {
            this.input = input;
        }

        String next() throws IOException {
            int start = position;
            int depth = 0;
            while (true) {
                int open = unread.indexOf('<', position);
                int close = open < 0 ? -1 : unread.indexOf('>', open);
                if (close < 0) {
                    int count = input.read(buffer);
                    if (count < 0) {
                        throw new EOFException("the node has closed the connection");
                    }
                    unread = unread.substring(start) + new String(buffer, 0, count, StandardCharsets.ISO_8859_1);
                    position -= start;
                    start = 0;
                    continue;
                }
                position = close + 1;
                if (unread.charAt(open + 1) == '/') {
                    depth--;
                } else if (unread.charAt(close - 1) != '/'
                        && unread.charAt(open + 1) != '?'
                        && !unread.startsWith("<stream:stream", open)) {
                    depth++;
                }
                if (depth <= 0) {
                    return unread.substring(start, position).strip();
                }
            }
        }
    }
}
