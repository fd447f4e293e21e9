package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests two complete servers with clients and components on TCP connections. */
@Tag("slow")
final class XmppServerTest extends RealServers {
    @Test
    void aPortIsCountedOnAllOfItsAddresses() throws Exception {
        int port = clients(0).getPort();
        servers.remove(1).close().toCompletableFuture().get(90, TimeUnit.SECONDS);
        TestCluster.Node node = cluster.nodes.get(1);
        servers.add(open(
                node, List.of(new InetSocketAddress("127.0.0.2", port), new InetSocketAddress("127.0.0.3", port))));
        for (InetSocketAddress address : servers.get(1).clients()) {
            try (Wire client = new Wire(address)) {
                client.send("<stream:stream to='trestle.test' version='1.0' xmlns='jabber:client'"
                                + " xmlns:stream='http://etherx.jabber.org/streams'>")
                        .until("</stream:features>");
            }
        }
        assertEquals(
                2,
                node.registry
                        .get("xmpp.stream")
                        .tags("kind", "client", "port", Integer.toString(port), "event", "connected")
                        .functionCounter()
                        .count());
    }

    @Test
    void clientsAndComponentsOnTwoNodesTalk() throws Exception {
        try (Wire alice = Wire.client(clients(0), "alice", "a");
                Wire bob = Wire.client(clients(1), "bob", "b");
                Wire bridge = Wire.component(components(1), "cb1", "secret-of-cb1")) {
            bridge.until("<handshake/>");
            alice.send("<presence/>").until("<presence[^>]* from=.alice@trestle.test/a.");
            alice.send("<message to='bob@trestle.test/b' type='chat' id='1'><body  xml:lang='en'>x &amp; y</body>"
                    + "<any xmlns='urn:any' a='1'/></message>");
            bob.until("<message[^>]* from=.alice@trestle.test/a.[^>]*><body  xml:lang='en'>x &amp; y</body>"
                    + "<any xmlns='urn:any' a='1'/></message>");
            bob.send("<iq type='get' id='p' to='cb1.trestle.test'><ping xmlns='urn:xmpp:ping'/></iq>");
            bridge.until("<iq[^>]* from=.bob@trestle.test/b.[^>]*><ping xmlns='urn:xmpp:ping'/></iq>");
            bridge.send("<iq type='result' id='p' from='cb1.trestle.test' to='bob@trestle.test/b'/>");
            bob.until("<iq[^>]* from=.cb1.trestle.test.");
            bridge.send("<message from='room@cb1.trestle.test' to='alice@trestle.test'><body>hi</body></message>");
            alice.until("<message[^>]* from=.room@cb1.trestle.test.[^>]*><body>hi</body></message>");
            bob.send("<message to='nobody@trestle.test' type='chat' id='2'><body>?</body></message>");
            bob.until("<message[^>]* type=.error.[^>]*>.*<service-unavailable");
            MeterRegistry meters = cluster.node(1).registry;
            assertEquals(1, meters.get("xmpp.sessions").gauge().value());
            assertEquals(1, meters.get("xmpp.components").gauge().value());
            assertEquals(2, cluster.node(1).directory().size());
        }
    }

    @Test
    void aSessionIsResumedThreeTimesAndLosesNothing() throws Exception {
        try (Wire alice = Wire.client(clients(1), "alice", "a")) {
            Wire bob = Wire.client(clients(0), "bob", "b");
            String id = bob.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>")
                    .until("<enabled xmlns='urn:xmpp:sm:3' id='([^']+)' resume='true' max='300'/>")
                    .group(1);
            for (int round = 0; round < 3; round++) {
                bob.abort();
                for (int i = 0; i < 10; i++) {
                    alice.send("<message to='bob@trestle.test/b' type='chat'><body>" + (round * 10 + i)
                            + "</body></message>");
                }
                bob = Wire.authenticated(clients(0), "bob");
                bob.send("<resume xmlns='urn:xmpp:sm:3' previd='" + id + "' h='" + (round * 10) + "'/>"
                                + "<message to='alice@trestle.test/a' type='chat'><body>" + round + "</body></message>")
                        .until("<resumed xmlns='urn:xmpp:sm:3' previd='" + id + "' h='" + round + "'/>");
                for (int i = 0; i < 10; i++) {
                    bob.until("<body>" + (round * 10 + i) + "</body>");
                }
                alice.until("from=.bob@trestle.test/b.[^>]*><body>" + round + "</body>");
            }
            bob.close();
        }
    }

    @Test
    void rebindingAJidLosesNothingAndEndsTheOlderStream() throws Exception {
        try (Wire bob = Wire.client(clients(1), "bob", "b");
                Wire first = Wire.client(clients(0), "alice", "a")) {
            for (int round = 0; round < 10; round++) {
                try (Wire alice = Wire.client(clients(round % 2), "alice", "a")) {
                    // The messages of a session whose client has not reacted yet are routed again when it ends.
                    alice.send("<iq type='get' id='alive' to='trestle.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                            .until("<iq[^>]* id=.alive.");
                    StringBuilder many = new StringBuilder();
                    for (int i = 0; i < 20; i++) {
                        many.append("<message to='alice@trestle.test/a' type='chat'><body>")
                                .append(round * 20 + i)
                                .append("</body></message>");
                    }
                    bob.send(many.toString());
                    for (int i = 0; i < 20; i++) {
                        alice.until("<body>" + (round * 20 + i) + "</body>");
                    }
                    alice.abort();
                }
            }
            first.until("<conflict");
            bob.send("<iq type='get' id='end' to='trestle.test'><ping xmlns='urn:xmpp:ping'/></iq>");
            assertFalse(bob.until("^(.*)<iq[^>]* id=.end.").group(1).contains("error"));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aClientThatDoesNotReadSlowsItsSenderAndLosesNothing(int node) throws Exception {
        int messages = 30_000;
        String filling = "x".repeat(1_000);
        try (Wire alice = Wire.client(clients(0), "alice", "a");
                Wire carol = Wire.client(clients(0), "carol", "c");
                Wire bob = Wire.client(clients(node), "bob", "b")) {
            CompletableFuture<Void> flood = CompletableFuture.runAsync(() -> {
                try {
                    for (int i = 0; i < messages; i++) {
                        alice.send("<message to='bob@trestle.test/b' type='chat'><body>" + i + ":" + filling
                                + "</body></message>");
                    }
                } catch (IOException broken) {
                    throw new UncheckedIOException(broken);
                }
            });
            // Bob reads nothing until the server has stopped reading from alice; others are served meanwhile.
            for (int i = 0; !flood.isDone() && cluster.node(0).counted("xmpp.source.held") == 0; i++) {
                carol.send("<iq type='get' id='k" + i + "' to='trestle.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                        .until("<iq[^>]* id=.k" + i + ".");
            }
            assertTrue(cluster.node(0).counted("xmpp.source.held") > 0);
            for (int i = 0; i < messages; i++) {
                bob.until("<body>" + i + ":");
            }
            flood.get(90, TimeUnit.SECONDS);
            assertEquals(0, cluster.node(node).counted("xmpp.endpoint.full"));
        }
    }

    @Test
    void aWrongSecretAndAStrayFromEndTheStream() throws Exception {
        try (Wire wrong = Wire.component(components(0), "cb1", "secret-of-cb2")) {
            wrong.until("<not-authorized");
        }
        try (Wire bridge = Wire.component(components(0), "cb1", "secret-of-cb1")) {
            bridge.until("<handshake/>");
            bridge.send("<message from='mallory@other.invalid' to='alice@trestle.test'><body>hi</body></message>");
            bridge.until("<invalid-from");
        }
    }

    /** Release 1.1 requests no lease, and releases 1.2 and 1.3 state no readiness. */
    @ParameterizedTest
    @ValueSource(strings = {"link='l'", "link='l' instance='host'"})
    void aConnectorThatIsTooOldIsToldToUpgrade(String attributes) throws Exception {
        try (Wire component = new Wire(components(0));
                Wire client = Wire.authenticated(clients(0), "alice")) {
            String id = component
                    .send("<stream:stream to='cb1.trestle.test' xmlns='jabber:component:accept'"
                            + " xmlns:stream='http://etherx.jabber.org/streams'>")
                    .until(" id='([^']+)'")
                    .group(1);
            component
                    .send("<handshake connector='1' transparent='1' " + attributes + ">"
                            + TestCluster.digest(id, "secret-of-cb1") + "</handshake>")
                    .until("<policy-violation.*too old for the cluster; upgrade it");
            client.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind' " + attributes
                            + "/></iq>")
                    .until("<not-allowed.*too old for the cluster; upgrade it");
            assertEquals(0, cluster.node(0).directory().size());
        }
    }

    @Test
    void aFencedNodeEndsSessionsThatCannotBeResumed() throws Exception {
        try (Wire alice = Wire.client(clients(0), "alice", "a");
                Wire bob = Wire.client(clients(1), "bob", "b")) {
            cluster.node(0).serve(false);
            alice.until("<system-shutdown.*this node has lost quorum; connect to another node");
            cluster.node(0).serve(true);
            servers.get(0).updatePorts().toCompletableFuture().get(90, TimeUnit.SECONDS);
            try (Wire again = Wire.client(clients(0), "alice", "a")) {
                again.send("<message to='bob@trestle.test/b'><body>back</body></message>");
                bob.until("<body>back</body>");
            }
        }
    }

    @Test
    void closingEndsAllStreamsAndUnbindsTheirJids() throws Exception {
        try (Wire alice = Wire.client(clients(0), "alice", "a");
                Wire bob = Wire.client(clients(1), "bob", "b")) {
            alice.send("<presence to='bob@trestle.test/b'/>");
            bob.until("<presence[^>]* from=.alice@trestle.test/a.");
            CompletableFuture<Void> closed = servers.get(0).close().toCompletableFuture();
            alice.until("<system-shutdown");
            alice.close();
            closed.get(90, TimeUnit.SECONDS);
            bob.until("<presence[^>]* type=.unavailable.");
            assertEquals(1, cluster.node(1).directory.size());
            assertThrows(IOException.class, () -> new Wire(clients(0)));
        }
    }

    @Test
    void aPortInUseIsReported() {
        ExecutionException failed = assertThrows(
                ExecutionException.class, () -> open(cluster.node(0), clients(1).getPort()));
        IOException cause = assertInstanceOf(IOException.class, failed.getCause());
        assertTrue(
                cause.getMessage()
                        .startsWith("cannot listen for clients on 127.0.0.1:"
                                + clients(1).getPort() + ": "),
                cause.getMessage());
    }
}
