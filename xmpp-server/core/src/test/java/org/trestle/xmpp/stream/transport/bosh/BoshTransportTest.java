package org.trestle.xmpp.stream.transport.bosh;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.FakeHost;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;

/** Tests BOSH sessions (XEP-0124) with timeouts and broken connections. The host echoes each message. */
final class BoshTransportTest {
    private static final String BODY = "<body xmlns='http://jabber.org/protocol/httpbind'";
    private static final String EMPTY = BODY + "/>";
    private static final String LOST = BODY + " type='terminate' condition='item-not-found'/>";
    private static final Pattern SID = Pattern.compile(" sid='([^']+)'");

    /** Provides an event loop with a frozen clock. */
    private final EmbeddedChannel clock = new EmbeddedChannel();

    private final FakeHost host = new FakeHost();
    private final HttpTransportSecurity client = new HttpTransportSecurity(
            ConnectionPeer.direct(new InetSocketAddress("192.0.2.1", 1)),
            true,
            "example.com",
            ConferenceUrlParameters.NONE,
            "");
    private WebSocketBoshAcceptor streams =
            new WebSocketBoshAcceptor(clock.eventLoop(), new ClientSettings(true, 3, StreamLimits.DEFAULT), host);
    private String sid = "";
    private long rid = 100;

    @BeforeEach
    void freezeTime() {
        clock.freezeTime();
    }

    /** A request whose response may arrive later. */
    private final class Request {
        private final CompletableFuture<Void> gone = new CompletableFuture<>();
        private final CompletableFuture<byte[]> answer;

        Request(String text) {
            answer = streams.bosh(text.getBytes(StandardCharsets.UTF_8), client, gone)
                    .toCompletableFuture();
            clock.runPendingTasks();
        }

        /** Simulates the loss of the request's connection. */
        void breaks() {
            gone.complete(null);
            clock.runPendingTasks();
        }

        boolean waits() {
            clock.runPendingTasks();
            return !answer.isDone();
        }

        String answer() {
            assertFalse(waits(), "there is no answer");
            return new String(answer.join(), StandardCharsets.UTF_8);
        }
    }

    private Request request(long number, String attributes, String content) {
        return new Request(BODY + " sid='" + sid + "' rid='" + number + "' " + attributes + ">" + content + "</body>");
    }

    private Request next(String attributes, String content) {
        return request(++rid, attributes, content);
    }

    private String open(String attributes) {
        String answer = new Request(BODY + " to='example.com' rid='" + rid + "' xmlns:xmpp='urn:xmpp:xbosh'"
                        + " xmpp:version='1.0' wait='60' hold='1' " + attributes + "/>")
                .answer();
        Matcher named = SID.matcher(answer);
        sid = named.find() ? named.group(1) : "";
        return answer;
    }

    private void logIn(String attributes) {
        open(attributes);
        String in = "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>AGp1bGlldABzZWNyZXQ=</auth>";
        assertTrue(next("", in).answer().contains("<success"));
        next("xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'", "").answer();
        String bound = next(
                        "",
                        "<iq xmlns='jabber:client' id='b' type='set'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                .answer();
        assertTrue(bound.contains("<jid>juliet@example.com/"), bound);
    }

    private static String message(String body) {
        return "<message xmlns='jabber:client' to='romeo@example.com'><body>" + body + "</body></message>";
    }

    private void sendToClient(String body) {
        XmppStream stream = Objects.requireNonNull(host.stream);
        stream.send(Message.of(
                Message.Type.CHAT,
                Jid.of("romeo@example.com"),
                Jid.of("juliet@example.com/balcony"),
                Element.of("body", Namespaces.CLIENT).text(body).build()));
    }

    private void wait(int seconds) {
        clock.advanceTimeBy(seconds, TimeUnit.SECONDS);
        clock.runScheduledPendingTasks();
        clock.runPendingTasks();
    }

    @ParameterizedTest
    @CsvSource({"ver='1.6', 1.6", "ver='1.11', 1.11", "ver='1.100', 1.11", "ver='2.0', 1.11", "ver='x', 1.11"})
    void negotiatesTheLowerVersion(String theirs, String spoken) {
        String answer = open(theirs);
        assertTrue(answer.contains(" ver='" + spoken + "' "), answer);
        assertTrue(answer.contains(" inactivity='60' maxpause='120' "), answer);
        assertTrue(answer.contains(" wait='50' "), "below the default timeout of nginx: " + answer);
        assertFalse(answer.contains(" ack="), answer);
    }

    @ParameterizedTest
    @CsvSource({"to='elsewhere.example', host-unknown", "'', improper-addressing"})
    void refusesAnUnknownOrMissingDomain(String to, String condition) {
        String answer =
                new Request(BODY + " rid='1' " + to + " xmlns:xmpp='urn:xmpp:xbosh' xmpp:version='1.0'/>").answer();
        assertTrue(answer.contains(" type='terminate' condition='" + condition + "'"), answer);
        assertTrue(answer.contains("<" + condition + " "), answer);
    }

    /** Section 13. */
    @Test
    void acknowledgesTheTerminationOnTheHeldRequest() {
        logIn("");
        Request held = next("", "");
        assertTrue(held.waits());
        Request last = next("type='terminate'", "");
        assertEquals(BODY + " type='terminate'/>", held.answer());
        assertEquals(BODY + " type='terminate'/>", last.answer());
    }

    @Test
    void refusesARequestRightAfterTermination() {
        open("");
        String text = BODY + " sid='" + sid + "' rid='%d'>%s</body>";
        CompletableFuture<byte[]> last = bosh(text.formatted(++rid, "text"));
        CompletableFuture<byte[]> after = bosh(text.formatted(++rid, ""));
        clock.runPendingTasks();
        String output = new String(last.join(), StandardCharsets.UTF_8);
        assertTrue(output.contains(" type='terminate' condition='remote-stream-error'"), output);
        assertEquals(LOST, new String(after.join(), StandardCharsets.UTF_8));
    }

    private CompletableFuture<byte[]> bosh(String text) {
        return streams.bosh(text.getBytes(StandardCharsets.UTF_8), client, new CompletableFuture<>())
                .toCompletableFuture();
    }

    /** Section 14.3: output that arises while no request is held is kept for the next request. */
    @Test
    void keepsOutputWhenTheHeldRequestDisconnects() {
        logIn("");
        Request waits = next("", "");
        assertTrue(waits.waits());
        waits.breaks();
        assertEquals(EMPTY, waits.answer());
        sendToClient("meanwhile");
        assertEquals(EMPTY, request(rid, "", "").answer(), "a repeated request gets the same response");
        assertTrue(next("", "").answer().contains("<body>meanwhile</body>"));
    }

    @Test
    void timesOutDespitePendingOutput() {
        logIn("");
        next("", "").breaks();
        for (int i = 0; i < 5; i++) {
            wait(11);
            sendToClient("are you there?");
        }
        assertFalse(host.closed.isDone());
        wait(6);
        assertTrue(host.closed.isDone());
        assertEquals(LOST, next("", "").answer());
    }

    /** Section 10. */
    @Test
    void aClientMayPause() {
        logIn("");
        Request waits = next("", "");
        Request pause = next("pause='120'", message("back soon"));
        assertEquals(EMPTY, waits.answer());
        assertEquals(EMPTY, pause.answer());
        wait(119);
        assertTrue(next("", "").answer().contains("<body>back soon</body>"));
        assertTrue(next("", "").waits());
        wait(61);
        wait(61);
        assertEquals(LOST, next("", "").answer(), "the default timeout applies again");
    }

    @Test
    void aPauseMayBeShort() {
        logIn("");
        assertEquals(EMPTY, next("pause='5'", "").answer());
        wait(6);
        assertEquals(LOST, next("", "").answer());
    }

    @Test
    void ignoresAnExcessivePause() {
        logIn("");
        assertTrue(next("pause='121'", "").waits());
    }

    /** Section 9. */
    @Test
    void bothSidesAcknowledge() {
        String opened = open("ack='1'");
        assertTrue(opened.contains(" ack='100'"), opened);
        long first = rid;
        Request waits = next("", "");
        Request second = next("ack='" + first + "'", "");
        assertEquals(BODY + " ack='" + rid + "'/>", waits.answer());
        wait(3);
        // The response to the first request was lost.
        next("ack='" + first + "'", "");
        assertEquals(BODY + " report='" + (first + 1) + "' time='3000' ack='" + rid + "'/>", second.answer());
        assertEquals(
                BODY + " ack='" + (first + 2) + "'/>",
                request(first + 1, "", "").answer());
    }

    /** Section 14.1. */
    @Test
    void limitsRequestIdsTo53Bits() {
        rid = (1L << 53) - 1;
        assertTrue(open("").contains(" sid="));
        rid++;
        assertTrue(open("").contains("condition='bad-request'"));
    }

    private ConnectionResourceBudgets limitInputTo(long bytes) {
        ConnectionResourceBudgets budgets = ConnectionResourceBudgets.of(bytes, bytes, 1, new SimpleMeterRegistry());
        StreamLimits usual = StreamLimits.DEFAULT;
        StreamLimits limits = new StreamLimits(
                usual.beforeAuthentication(),
                usual.afterAuthentication(),
                usual.maxConnections(),
                usual.maxUnauthenticatedPerPeer(),
                usual.tlsHandshake(),
                usual.authentication(),
                usual.closing(),
                usual.writeLowWater(),
                usual.writeHighWater(),
                usual.maxWaiting(),
                budgets);
        streams = new WebSocketBoshAcceptor(clock.eventLoop(), new ClientSettings(true, 3, limits), host);
        return budgets;
    }

    @Test
    void shedsSessionsThatParkRequestsOutOfOrder() {
        ConnectionResourceBudgets budgets = limitInputTo(50_000);
        List<Request> parked = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            open("");
            parked.add(request(rid + 2, "", " ".repeat(20_000)));
        }
        assertEquals(2, parked.stream().filter(Request::waits).count());
        assertEquals(LOST, parked.get(0).answer());
        clock.advanceTimeBy(5, TimeUnit.MINUTES);
        clock.runScheduledPendingTasks();
        clock.runPendingTasks();
        assertEquals(0, budgets.input().used());
    }

    @Test
    void shedsCachedResponsesWithoutEndingSession() {
        ConnectionResourceBudgets budgets = limitInputTo(50_000);
        logIn("");
        for (int i = 0; i < 3; i++) {
            sendToClient("x".repeat(30_000));
            assertTrue(next("", "").answer().length() > 30_000);
            assertEquals(i != 1, budgets.input().used() > 30_000);
        }
    }

    /** Each request reports a missed response, and each loses its connection before the report can be sent. */
    @Test
    void unsentReportsDoNotAccumulate() {
        logIn("ack='1'");
        for (int i = 0; i < 3; i++) {
            streams.bosh(
                    (BODY + " sid='" + sid + "' rid='" + ++rid + "' ack='100'/>").getBytes(StandardCharsets.UTF_8),
                    client,
                    CompletableFuture.completedFuture(null));
            clock.runPendingTasks();
        }
        assertNotNull(Element.parse(next("ack='100'", "").answer()).attribute("report"));
    }

    @ParameterizedTest
    @CsvSource({"type='terminate', 1000000", "'', 1000000", "'', 100000"})
    void theStanzasOfAPausedClientOutlastItsSession(String attributes, int budget) {
        ConnectionResourceBudgets budgets = limitInputTo(budget);
        logIn("");
        XmppStream stream = Objects.requireNonNull(host.stream);
        stream.reading(false);
        next("", message("first").repeat(200)).breaks();
        next(attributes, message("last")).breaks();
        wait(61);
        stream.reading(true);
        wait(1);
        wait(61);
        assertEquals(201, Collections.frequency(host.events, "stanza message"));
        assertTrue(host.closed.isDone());
        assertEquals(0, budgets.input().used());
    }
}
