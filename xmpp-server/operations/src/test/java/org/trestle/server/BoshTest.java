package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.feature.support.BoshWire;
import org.trestle.feature.support.WebWire;
import org.trestle.net.ListenerConnectionLimiter;

/** Tests complete servers with BOSH clients (XEP-0124, XEP-0206). */
@Tag("slow")
final class BoshTest extends WebServers {
    private static final String EMPTY = "<body xmlns='http://jabber.org/protocol/httpbind'/>";
    private static final String NOT_FOUND =
            "<body xmlns='http://jabber.org/protocol/httpbind' type='terminate' condition='item-not-found'/>";

    private static String message(String to, String body) {
        return "<message xmlns='jabber:client' to='" + to + "' type='chat'><body>" + body + "</body></message>";
    }

    @Test
    void talksAndLeaves() throws Exception {
        try (Wire bob = Wire.client(clients(1), "bob", "b")) {
            BoshWire alice = BoshWire.client(port(0), "alice", "a");
            CompletableFuture<String> waits = alice.next("", "");
            bob.send(message("alice@trestle.test/a", "one"));
            assertEquals(
                    "<body xmlns='http://jabber.org/protocol/httpbind'><message xmlns='jabber:client'"
                            + " from='bob@trestle.test/b' to='alice@trestle.test/a' type='chat'><body>one</body></message>"
                            + "</body>",
                    BoshWire.get(waits));
            CompletableFuture<String> first = alice.next("", message("bob@trestle.test/b", "two"));
            bob.until("from='alice@trestle.test/a'[^>]*><body>two</body>");
            // At most one request is held, so the older one is answered when another arrives.
            CompletableFuture<String> second = alice.next("", "");
            assertEquals(EMPTY, BoshWire.get(first));
            String goodbye = BoshWire.get(alice.next("type='terminate'", message("bob@trestle.test/b", "three")));
            assertEquals("<body xmlns='http://jabber.org/protocol/httpbind' type='terminate'/>", goodbye);
            // The answer is empty if the session has given up its turn between the message and the end.
            String older = BoshWire.get(second);
            assertTrue(older.equals(goodbye) || older.equals(EMPTY), older);
            bob.until("<body>three</body>");
            assertEquals(NOT_FOUND, alice.send(""));
        }
    }

    /** XEP-0124 14: the network may lose responses and reorder requests. */
    @Test
    void nothingIsLostOrDuplicated() throws Exception {
        try (Wire bob = Wire.client(clients(0), "bob", "b")) {
            BoshWire alice = BoshWire.client(port(0), "alice", "a");
            long rid = alice.rid;
            CompletableFuture<String> second = alice.request(rid + 2, "", message("bob@trestle.test/b", "2"));
            CompletableFuture<String> first = alice.request(rid + 1, "", message("bob@trestle.test/b", "1"));
            bob.until("<body>1</body>.*<body>2</body>");
            assertEquals(EMPTY, BoshWire.get(first));
            bob.send(message("alice@trestle.test/a", "answer"));
            String answer = BoshWire.get(second);
            assertTrue(answer.contains("<body>answer</body>"), answer);
            assertEquals(answer, BoshWire.get(alice.request(rid + 2, "", message("bob@trestle.test/b", "2"))));
            alice.rid = rid + 2;
            CompletableFuture<String> lost = alice.next("", message("bob@trestle.test/b", "3"));
            bob.until("^((?!<body>2).)*<body>3</body>");
            CompletableFuture<String> again = alice.request(alice.rid, "", message("bob@trestle.test/b", "3"));
            assertEquals(EMPTY, BoshWire.get(lost));
            bob.send(message("alice@trestle.test/a", "still here"));
            assertTrue(BoshWire.get(again).contains("<body>still here</body>"));
            assertEquals(NOT_FOUND, BoshWire.get(alice.request(alice.rid + 50, "", "")));
            assertEquals(NOT_FOUND, alice.send(""), "a request ID outside the window ends the session");
        }
    }

    @Test
    void aSessionResumesOnAWebSocket() throws Exception {
        BoshWire bosh = BoshWire.client(port(0), "alice", "a");
        String enabled = bosh.until(bosh.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>"), "<enabled ");
        String id = enabled.replaceFirst("(?s).*<enabled [^>]* id='([^']+)'.*", "$1");
        try (Wire bob = Wire.client(clients(1), "bob", "b");
                WebWire web = WebWire.authenticated(port(0), "alice")) {
            web.send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='0'/>")
                    .until("<resumed .*");
            bob.send(message("alice@trestle.test/a", "there"));
            web.until("<message.*there.*");
            BoshWire back = new BoshWire(port(0));
            back.open("wait='60' hold='1'");
            back.until(back.send(Wire.auth("alice")), "<success");
            back.restart();
            String resumed = back.send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='0'/>");
            back.until(resumed, "<body>there</body>");
        }
    }

    /** XEP-0124 15: an observer of one request cannot forge the next one. */
    @Test
    void keysAreASequence() throws Exception {
        String[] keys = new String[6];
        keys[5] = "seed";
        for (int i = 4; i >= 0; i--) {
            keys[i] =
                    HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(keys[i + 1].getBytes()));
        }
        BoshWire alice = new BoshWire(port(0));
        alice.open("wait='60' hold='1' newkey='" + keys[0] + "'");
        assertTrue(BoshWire.get(alice.next("key='" + keys[1] + "'", Wire.auth("alice")))
                .contains("<success"));
        BoshWire.get(alice.next(
                "key='" + keys[2] + "' newkey='" + keys[3] + "' xmlns:xmpp='urn:xmpp:xbosh' xmpp:restart='true'", ""));
        assertEquals(NOT_FOUND, BoshWire.get(alice.next("key='" + keys[3] + "'", "")));
        assertEquals(NOT_FOUND, BoshWire.get(alice.next("key='" + keys[4] + "'", "")));
    }

    @Test
    void pollingTooOftenIsAPolicyViolation() throws Exception {
        BoshWire alice = new BoshWire(port(0));
        assertTrue(alice.open("wait='0' hold='1'").contains("hold='0' requests='1'"));
        String answer = alice.send("");
        for (int i = 0;
                i < 20 && answer.equals(EMPTY);
                i++) { // A busy host may not poll fast enough on the first attempt.
            answer = alice.send("");
        }
        assertTrue(answer.contains("condition='policy-violation'"), answer);
    }

    @Test
    void aRequestWaitsNoLongerThanTheClientWants() throws Exception {
        BoshWire alice = new BoshWire(port(0));
        assertTrue(alice.open("wait='1' hold='1'").contains(" wait='1' hold='1' requests='2'"));
        long before = System.nanoTime();
        assertEquals(EMPTY, alice.send(""));
        long waited = System.nanoTime() - before;
        assertTrue(waited > TimeUnit.MILLISECONDS.toNanos(900), waited + " ns");
    }

    @Test
    void unauthenticatedRequestsHaveASmallSizeLimit() throws Exception {
        BoshWire unauthenticated = new BoshWire(port(0));
        unauthenticated.open("wait='60' hold='1'");
        String large = message("bob@trestle.test/b", "x".repeat(STANZA / 2));
        String body = "<body xmlns='http://jabber.org/protocol/httpbind' rid='1' sid='";
        assertEquals(
                413,
                unauthenticated
                        .post(body + "no'>" + large + "</body>")
                        .get(90, TimeUnit.SECONDS)
                        .statusCode());
        assertEquals(
                413,
                unauthenticated
                        .post(body + unauthenticated.sid + "'>" + large + "</body>")
                        .get(90, TimeUnit.SECONDS)
                        .statusCode());
        try (Wire bob = Wire.client(clients(0), "bob", "b")) {
            BoshWire alice = BoshWire.client(port(0), "alice", "a");
            alice.next("", large);
            bob.until("<message [^>]*>.*</message>");
        }
        assertEquals(0, httpServers.get(0).arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "<!-- a comment --> | <restricted-xml",
                "<a>&bomb;</a> | <restricted-xml",
                "<a><b></a></b> | <not-well-formed",
                "text | <bad-format",
                "<message xmlns='jabber:client'/> | <not-authorized",
            })
    void appliesTheSameRestrictionsAsTcp(String content, String condition) throws Exception {
        BoshWire alice = new BoshWire(port(0));
        alice.open("wait='60' hold='1'");
        String answer = alice.send(content);
        assertTrue(answer.contains("type='terminate' condition='remote-stream-error'"), answer);
        assertTrue(answer.contains(condition), answer);
        assertEquals(NOT_FOUND, alice.send(""));
    }

    @Test
    void xmlBombsAreRefused() throws Exception {
        StringBuilder attributes = new StringBuilder();
        StringBuilder names = new StringBuilder();
        for (int i = 0; i < 1500; i++) {
            names.append("<n").append(i).append("/>");
            if (i < 200) {
                attributes.append(" a").append(i).append("=''");
            }
        }
        for (String bomb : List.of(
                "<a>".repeat(1000) + "</a>".repeat(1000),
                "<a" + attributes + "/>",
                "<a" + attributes.toString().replace(" a", " xmlns:a").replace("''", "'x'") + "/>",
                "<a>" + names + "</a>")) {
            BoshWire unauthenticated = new BoshWire(port(0));
            unauthenticated.open("wait='60' hold='1'");
            String answer = unauthenticated.send(bomb);
            assertTrue(answer.contains("<policy-violation"), () -> bomb.substring(0, 30) + ": " + answer);
            assertEquals(NOT_FOUND, unauthenticated.send(""));
        }
    }

    /** The server never decompresses a request body, however small it is. */
    @Test
    void compressedBodiesAreRefused() throws Exception {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(new byte[4 << 20]);
        }
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(0) + "/http-bind"))
                .header("Content-Encoding", "gzip")
                .POST(HttpRequest.BodyPublishers.ofByteArray(packed.toByteArray()))
                .build();
        String answer = HttpClient.newHttpClient()
                .sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .get(90, TimeUnit.SECONDS)
                .body();
        assertTrue(answer.contains("condition='bad-request'"), answer);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "<body/> | bad-request",
                "<!DOCTYPE a [<!ENTITY b 'bb'>]><body xmlns='http://jabber.org/protocol/httpbind' rid='1'/> | bad-request",
                "<body xmlns='http://jabber.org/protocol/httpbind' sid='forged' rid='1'/> | item-not-found",
                "<body xmlns='http://jabber.org/protocol/httpbind' to='trestle.test'/> | bad-request",
                "no XML | bad-request",
            })
    void malformedRequestsAreRefused(String text, String condition) throws Exception {
        String answer =
                new BoshWire(port(0)).post(text).get(90, TimeUnit.SECONDS).body();
        assertEquals(
                "<body xmlns='http://jabber.org/protocol/httpbind' type='terminate' condition='" + condition + "'/>",
                answer);
    }

    @Test
    void theStreamMustBeRestartedAfterAuthentication() throws Exception {
        BoshWire alice = new BoshWire(port(0));
        alice.open("wait='60' hold='1'");
        alice.until(alice.send(Wire.auth("alice")), "<success");
        String answer = alice.send(message("bob@trestle.test/b", "too early"));
        assertTrue(answer.contains("<bad-format"), answer);
    }
}
