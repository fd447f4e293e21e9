package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.WebWire;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.xmpp.stream.StreamError;

/** Tests complete servers with both WebSocket and TCP clients. */
final class WebSocketTest extends WebServers {
    private static String message(String to, String body) {
        return "<message xmlns='jabber:client' to='" + to + "' type='chat'><body>" + body + "</body></message>";
    }

    @Test
    void exchangesMessagesAcrossTransportsAndNodes() throws Exception {
        try (WebWire alice = WebWire.client(port(0), "alice", "a");
                WebWire bob = WebWire.client(port(1), "bob", "b");
                Wire carol = Wire.client(clients(1), "carol", "c")) {
            alice.send(message("bob@trestle.test/b", "to a WebSocket"));
            bob.until("<message xmlns='jabber:client' from='alice@trestle.test/a' to='bob@trestle.test/b' type='chat'>"
                    + "<body>to a WebSocket</body></message>");
            bob.send(message("carol@trestle.test/c", "to TCP"));
            carol.until("<message from='bob@trestle.test/b' to='carol@trestle.test/c' type='chat'>"
                    + "<body>to TCP</body></message>");
            carol.send(message("alice@trestle.test/a", "to a WebSocket"));
            alice.until("<message xmlns='jabber:client' from='carol@trestle.test/c' .*");
            alice.send("<close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>")
                    .until("<close xmlns=\"urn:ietf:params:xml:ns:xmpp-framing\" />");
            assertEquals(1000, alice.closed());
        }
    }

    /** XEP-0198 5, from a TCP connection to a WebSocket, to another one, and back. */
    @Test
    void aSessionResumesOnAnotherTransport() throws Exception {
        try (Wire alice = Wire.client(clients(1), "alice", "a");
                Wire first = Wire.client(clients(0), "bob", "b")) {
            String id = first.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>")
                    .until("<enabled xmlns='urn:xmpp:sm:3' id='([^']+)'[^>]*>")
                    .group(1);
            first.abort();
            alice.send(message("bob@trestle.test/b", "one"));
            for (int round = 0; round < 3; round++) {
                WebWire web = WebWire.authenticated(port(0), "bob");
                web.send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='" + round + "'/>")
                        .until("<resumed xmlns='urn:xmpp:sm:3' previd='" + id + "' h='" + round + "'/>");
                web.until("<message.*<body>one</body></message>");
                web.send(message("alice@trestle.test/a", "heard " + round));
                alice.until("<body>heard " + round + "</body>");
                web.abort();
                alice.send(message("bob@trestle.test/b", "one"));
            }
            Wire last = Wire.authenticated(clients(0), "bob");
            last.send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='3'/>")
                    .until("<resumed xmlns='urn:xmpp:sm:3' previd='" + id + "' h='3'/>.*<body>one</body>");
            last.close();
        }
    }

    @Test
    void authenticatedClientsDoNotCountTowardTheUnauthenticatedLimit() throws Exception {
        List<WebWire> all = new ArrayList<>();
        for (int i = 0; i < 2 * MAX_UNAUTHENTICATED_CONNECTIONS; i++) {
            all.add(WebWire.client(port(0), "user" + i, "r"));
        }
        assertEquals(0, httpServers.get(0).arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
        assertEquals(
                2 * MAX_UNAUTHENTICATED_CONNECTIONS,
                servers.get(0).web().endpoint().connections());
        all.get(0).send(message("user1@trestle.test/r", "x".repeat(STANZA / 2)));
        all.get(1).until("<message.*</message>");
        all.get(0).send(message("user1@trestle.test/r", "x".repeat(STANZA)));
        all.get(0).until("<stream:error.*<policy-violation .*" + STANZA + " bytes.*");
        all.forEach(WebWire::close);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void unauthenticatedFramesHaveASmallSizeLimit() throws Exception {
        try (WebWire words = new WebWire(port(0));
                WebWire none = new WebWire(port(0))) {
            words.send("<open a='" + "x".repeat(UNAUTHENTICATED) + "'/>")
                    .until("<stream:error.*<policy-violation .*" + UNAUTHENTICATED + " bytes.*");
            none.send("<open a='" + "x".repeat(2 * UNAUTHENTICATED) + "'/>");
            // The close code may be lost together with the unread data.
            assertTrue(Set.of(1006, 1009).contains(none.closed()));
        }
    }

    @Test
    void aStoppingServerNotifiesTheClient() throws Exception {
        try (WebWire alice = WebWire.client(port(0), "alice", "a")) {
            servers.get(0).drainClients("node2.example.com:5222");
            alice.until("<close xmlns='urn:ietf:params:xml:ns:xmpp-framing'" + " see-other-uri='ws://node2.example.com:"
                    + port(0) + "/xmpp-websocket\\?room=balcony'/>");
            servers.get(0).drainClients(null);
        }
        try (WebWire alice = WebWire.client(port(0), "alice", "a")) {
            servers.get(0).web().endpoint().close(StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN));
            alice.until("<stream:error.*<system-shutdown.*");
            alice.until("<close .*");
        }
    }
}
