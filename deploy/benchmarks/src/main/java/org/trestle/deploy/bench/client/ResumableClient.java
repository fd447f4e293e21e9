package org.trestle.deploy.bench.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client session, with stream management (XEP-0198) if its endpoint asks for that. It answers pings and acknowledgement
 * requests, and reports error stanzas, unexpected disconnections and failed resumptions to the generator. All methods must be
 * called on the generator's event loop.
 */
public final class ResumableClient implements AuthenticatingConnection.Listener {
    /** The ID of a query for which {@code item-not-found} is an expected answer, and is passed to the handler. */
    public static final String LOOKUP_ID = "lookup";

    private static final String SM = "xmlns='urn:xmpp:sm:3'";
    private static final String ACK_REQUEST = "<r " + SM + "/>";
    private static final String ENABLE = "<enable " + SM + " resume='true'/>";
    private static final int MIN_RETRY_MILLIS = 100;
    private static final int MAX_RETRY_MILLIS = 500;
    private static final int MAX_ATTEMPTS = 100;

    private final LoadGenerator generator;
    private final int number;
    private final @Nullable FastCredentials fast;
    private final String user;
    private final String resource;
    private final InetSocketAddress source;
    private final Queue<String> unacknowledged = new ArrayDeque<>();
    private ClientEndpoint endpoint;
    private @Nullable AuthenticatingConnection connection;
    /**
     * The future of the login or resumption in progress, or null if none is in progress. It completes when the session
     * is established or resumed.
     */
    private @Nullable CompletableFuture<Void> connecting;

    private Consumer<String> handler = stanza -> {};
    private boolean disconnectExpected;
    private String resumptionId = "";
    private String lastStanza = "";
    private @Nullable Request request;
    private @Nullable Channel channel;
    private int attemptsLeft;
    private long sent;
    private long acknowledged;
    private long handled;

    private record Request(String expected, CompletableFuture<Void> answered) {}

    ResumableClient(
            LoadGenerator generator, ClientEndpoint endpoint, InetSocketAddress source, int number, boolean usesFast) {
        this.number = number;
        this.generator = generator;
        this.endpoint = endpoint;
        this.source = source;
        this.user = endpoint.accounts().apply(number);
        this.resource = "r" + number;
        this.fast = usesFast ? new FastCredentials(user) : null;
    }

    public String bareJid() {
        return user + "@" + endpoint.domain();
    }

    public String jid() {
        return bareJid() + "/" + resource;
    }

    String resource() {
        return resource;
    }

    /** Passes all further stanzas to {@code stanzas}. */
    public void onStanza(Consumer<String> stanzas) {
        handler = stanzas;
    }

    /** Sends a stanza, which must declare the namespace {@code jabber:client}. */
    public void send(String stanza) {
        lastStanza = stanza;
        transmit(stanza);
    }

    /** Sends a stanza, and completes when the handler has received one that contains {@code expected}. */
    public CompletableFuture<Void> request(String stanza, String expected) {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        request = new Request(expected, answered);
        send(stanza);
        return answered;
    }

    private void transmit(String stanza) {
        AuthenticatingConnection current = connection;
        boolean isResuming = (connecting != null || (current == null && disconnectExpected)) && !resumptionId.isEmpty();
        if (current == null && !isResuming) {
            return; // The generator knows of the disconnection.
        }
        sent++;
        if (endpoint.stanzasPerAck() > 0) {
            unacknowledged.add(stanza);
        }
        if (current == null || isResuming) {
            return;
        }
        current.write(stanza);
        if (endpoint.stanzasPerAck() > 0 && sent % endpoint.stanzasPerAck() == 0) {
            current.send(ACK_REQUEST);
        } else {
            current.flushSoon();
        }
    }

    /** Logs in. The client retries after a short random delay if the server refuses it. */
    public CompletableFuture<Void> connect() {
        return connect(MAX_ATTEMPTS);
    }

    /** Logs in, or fails with the server's last answer after this many attempts. */
    public CompletableFuture<Void> connect(int attempts) {
        CompletableFuture<Void> established = new CompletableFuture<>();
        connecting = established;
        attemptsLeft = attempts;
        attempt();
        return established;
    }

    /** Closes the socket of the current attempt to log in. */
    public void abortAttempt() {
        Objects.requireNonNull(channel).close();
    }

    /** Marks the next disconnection as expected, so that it does not fail the measurement. */
    public void expectDisconnect() {
        disconnectExpected = true;
    }

    /** Resumes the session at another endpoint. The stanzas that the server has not handled are sent again. */
    public CompletableFuture<Void> resumeAt(ClientEndpoint other) {
        if (connection != null) {
            connection.close("resuming elsewhere");
        }
        disconnectExpected = false;
        endpoint = other;
        return connect();
    }

    boolean isAcknowledged() {
        return endpoint.stanzasPerAck() == 0
                || (acknowledged <= sent && sent - acknowledged < endpoint.stanzasPerAck());
    }

    boolean isConnected() {
        return connection != null;
    }

    public void endSession() {
        disconnectExpected = true;
        if (connection != null) {
            connection.endStream();
        }
    }

    private void attempt() {
        attemptsLeft--;
        ChannelFuture opened = generator.connect(endpoint.address(), source);
        channel = opened.channel();
        opened.addListener(done -> {
            if (done.isSuccess()) {
                connection =
                        new AuthenticatingConnection(generator, opened.channel(), endpoint, number, user, fast, this);
                connection.start();
            } else {
                closed(String.valueOf(done.cause()));
            }
        });
    }

    @Override
    public void authenticated() {
        write(
                resumptionId.isEmpty()
                        ? "<iq xmlns='jabber:client' type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'>"
                                + "<resource>" + resource + "</resource></bind></iq>"
                        : resumeRequest());
    }

    @Override
    public String resumeRequest() {
        return resumptionId.isEmpty() ? "" : "<resume " + SM + " h='" + handled + "' previd='" + resumptionId + "'/>";
    }

    @Override
    public void received(String element) {
        if (element.startsWith("<r ")) {
            write("<a " + SM + " h='" + handled + "'/>");
        } else if (element.startsWith("<a ")) {
            acknowledge(element);
        } else if (connecting != null) {
            establish(element, connecting);
        } else {
            handled++;
            if (XmlTextSearch.attribute(element, "type").equals("error") && !isFailedLookup(element)) {
                refused(element);
            } else if (isPing(element)) {
                String from = XmlTextSearch.attribute(element, "from");
                transmit("<iq xmlns='jabber:client' type='result' id='" + XmlTextSearch.attribute(element, "id")
                        + (from.isEmpty() ? "" : "' to='" + from) + "'/>");
            } else {
                deliver(element);
            }
        }
    }

    private void acknowledge(String element) {
        acknowledged = Long.parseLong(XmlTextSearch.attribute(element, "h"));
        while (!unacknowledged.isEmpty() && unacknowledged.size() > sent - acknowledged) {
            unacknowledged.remove();
        }
    }

    private void resendUnhandled(String resumed) {
        acknowledge(resumed);
        if (!unacknowledged.isEmpty()) {
            unacknowledged.forEach(this::write);
            write(ACK_REQUEST);
        }
    }

    private void deliver(String stanza) {
        Request pending = request;
        handler.accept(stanza);
        if (pending != null && stanza.contains(pending.expected)) {
            request = null;
            pending.answered.complete(null);
        }
    }

    private static boolean isPing(String stanza) {
        return stanza.startsWith("<iq")
                && stanza.contains("urn:xmpp:ping")
                && XmlTextSearch.attribute(stanza, "type").equals("get");
    }

    private static boolean isFailedLookup(String error) {
        return XmlTextSearch.attribute(error, "id").equals(LOOKUP_ID) && error.contains("<item-not-found");
    }

    /** Retries the last stanza if the refusal is temporary and the workload counts refusals. */
    private void refused(String error) {
        if (error.startsWith("<presence") && error.contains("<recipient-unavailable")) {
            return; // Prosody answers a probe of an offline contact in this way.
        }
        int details = error.indexOf("<error ");
        boolean temporary = details >= 0
                && XmlTextSearch.attribute(error.substring(details), "type").equals("wait");
        if (temporary && generator.countRefusal()) {
            String stanza = lastStanza;
            generator.schedule(() -> transmit(stanza), TimeUnit.MILLISECONDS.toNanos(MAX_RETRY_MILLIS));
        } else {
            generator.report(LoadGenerator.Incident.RETURNED_STANZA, jid(), error);
        }
    }

    private void establish(String element, CompletableFuture<Void> established) {
        if (element.startsWith("<enabled") || element.startsWith("<resumed")) {
            resumptionId = resumptionId.isEmpty() ? XmlTextSearch.attribute(element, "id") : resumptionId;
            if (resumptionId.isEmpty()) {
                generator.fail("the session of " + jid() + " is not resumable: " + element);
            }
            if (element.startsWith("<resumed")) {
                resendUnhandled(element);
            }
            connecting = null;
            established.complete(null);
        } else if (element.contains("</jid>") && endpoint.stanzasPerAck() > 0) {
            write(ENABLE);
        } else if (element.contains("</jid>")) {
            connecting = null;
            established.complete(null);
        } else if (element.contains("<resource-constraint")) {
            Objects.requireNonNull(connection).close(element);
        } else {
            generator.fail(jid() + " could not establish its session: " + XmlTextSearch.excerpt(element));
        }
    }

    /** Queues a response, which the connection flushes at the end of the current read. */
    private void write(String element) {
        Objects.requireNonNull(connection).write(element);
    }

    @Override
    public void closed(String reason) {
        connection = null;
        if (disconnectExpected) {
            return;
        }
        if (connecting == null) {
            generator.report(LoadGenerator.Incident.DISCONNECTION, jid(), reason);
        } else if (attemptsLeft == 0 || reason.contains("not-authorized")) {
            connecting.completeExceptionally(
                    new IOException(jid() + " could not log in: " + XmlTextSearch.excerpt(reason)));
        } else {
            generator.countRetry();
            long delay = ThreadLocalRandom.current().nextLong(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS);
            generator.schedule(this::attempt, TimeUnit.MILLISECONDS.toNanos(delay));
        }
    }
}
