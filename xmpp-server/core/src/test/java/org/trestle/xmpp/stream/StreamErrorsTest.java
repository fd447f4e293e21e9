package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.Change;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.TestFeatures;
import org.trestle.server.Wire;
import org.trestle.server.XmppServer;
import org.trestle.server.XmppSettings;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentSettings;

/** Provokes each stream error of RFC 6120 4.9.3 and checks that other streams are unaffected. */
final class StreamErrorsTest {
    private static final String STREAMS = " xmlns:stream='http://etherx.jabber.org/streams'";
    private static final String OPEN =
            "<stream:stream to='trestle.test' version='1.0' xmlns='jabber:client'" + STREAMS + ">";
    private static final String FAILING_USER = "bug";

    private static final String EXPIRING_USER = "brief";

    /**
     * The server never sends this error. Authentication involves nothing outside the cluster, and the RFC requires
     * internal-server-error for failures within the administrative domain; see {@code aClusterFailureIsNotReportedAsARemoteFailure}.
     */
    private static final Set<Condition> NEVER_SENT = EnumSet.of(Condition.REMOTE_CONNECTION_FAILED);

    /**
     * The servers: one with the default settings, one that is draining, one with short timeouts, and one that requires
     * TLS.
     */
    private static final int USUAL = 0;

    private static final int LEAVING = 1;
    private static final int HASTY = 2;

    private static final int STRICT = 3;

    private final List<XmppServer> servers = new ArrayList<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private EventLoopGroup loops;
    private TestCluster cluster;

    /** Provokes an error and returns the stream on which it occurs. */
    private interface Provocation {
        Wire provoke() throws Exception;
    }

    /** Accepts any credentials, but fails with an internal error for one user name. */
    private static final class AcceptAllMechanisms implements SaslMechanisms {
        @Override
        public SaslOffer offer(String domain, SaslConnectionProperties channel) {
            return new SaslOffer(domain, channel, List.of(), List.of("PLAIN"));
        }

        @Override
        public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
            return response -> {
                String name = new String(response, StandardCharsets.UTF_8).split("\0")[1];
                if (name.equals(FAILING_USER)) {
                    throw new IllegalStateException("an internal error");
                }
                Instant until = name.equals(EXPIRING_USER) ? Instant.now() : null;
                return CompletableFuture.completedFuture(new SaslStep.Success(new byte[0], name, until));
            };
        }
    }

    @BeforeEach
    void start() throws Exception {
        loops = NettyTransportSelector.group(2, "errors-test");
        cluster = new TestCluster(4);
        StreamLimits usual = StreamLimits.DEFAULT;
        StreamLimits hasty = new StreamLimits(
                usual.beforeAuthentication(),
                usual.afterAuthentication(),
                usual.maxConnections(),
                usual.maxUnauthenticatedPerPeer(),
                usual.tlsHandshake(),
                Duration.ofMillis(100),
                usual.closing(),
                usual.writeLowWater(),
                usual.writeHighWater(),
                usual.maxWaiting(),
                ConnectionResourceBudgets.standalone());
        servers.add(open(USUAL, usual, false));
        servers.add(open(LEAVING, usual, false));
        servers.add(open(HASTY, hasty, false));
        servers.add(open(STRICT, usual, true));
    }

    private XmppServer open(int index, StreamLimits limits, boolean tlsRequired) throws Exception {
        TestCluster.Node node = cluster.node(index);
        InetSocketAddress any = new InetSocketAddress("127.0.0.1", 0);
        XmppSettings settings = new XmppSettings(
                List.of(any),
                List.of(any),
                new ClientSettings(tlsRequired, 3, limits),
                ComponentSettings.DEFAULT,
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> Set.of(TestCluster.DOMAIN),
                SessionLimits.DEFAULT,
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                "1.2.3",
                null);
        return XmppServer.open(
                        settings,
                        TestFeatures.ofModule().create(),
                        node,
                        node.store,
                        new AcceptAllMechanisms(),
                        node.accounts,
                        node.callBridges,
                        loops,
                        new SystemTimers(loops.next()),
                        node.registry)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
        for (XmppServer server : servers) {
            server.close().toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private InetSocketAddress clients(int server) {
        return ServerInternals.clientAddress(servers.get(server));
    }

    private Wire kept(Wire wire) {
        open.add(wire);
        return wire;
    }

    private Wire connectAndSend(String xml) throws Exception {
        return kept(new Wire(clients(USUAL))).send(xml);
    }

    private Wire bound(int server, String account) throws Exception {
        return kept(Wire.client(clients(server), account, "r"));
    }

    private Wire component(String name) throws Exception {
        InetSocketAddress address = ServerInternals.componentAddress(servers.get(USUAL));
        return kept(Wire.component(address, name, "secret-of-" + name));
    }

    private void commit(Change.Builder change) throws Exception {
        cluster.node(USUAL)
                .tables
                .commit(change.build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private Map<Condition, Provocation> provocations() {
        Map<Condition, Provocation> all = new EnumMap<>(Condition.class);
        all.put(Condition.BAD_FORMAT, () -> connectAndSend(OPEN.replace("<stream:stream", "<stream:river")));
        all.put(Condition.BAD_NAMESPACE_PREFIX, () -> connectAndSend(OPEN.replace(STREAMS, "")));
        all.put(Condition.CONFLICT, this::conflict);
        all.put(
                Condition.CONNECTION_TIMEOUT,
                () -> kept(new Wire(
                        clients(HASTY)))); // The client sends nothing, because a write could fail after the timeout.
        all.put(Condition.HOST_GONE, this::hostGone);
        all.put(Condition.HOST_UNKNOWN, () -> connectAndSend(OPEN.replace("trestle.test", "nowhere.test")));
        all.put(Condition.IMPROPER_ADDRESSING, () -> connectAndSend(OPEN.replace("to='trestle.test'", "")));
        all.put(Condition.INTERNAL_SERVER_ERROR, () -> connectAndSend(OPEN + Wire.auth(FAILING_USER)));
        all.put(Condition.INVALID_FROM, () -> bound(USUAL, "mallory").send("<message from='alice@trestle.test'/>"));
        all.put(Condition.INVALID_NAMESPACE, () -> connectAndSend(OPEN.replace("jabber:client", "jabber:server")));
        all.put(
                Condition.INVALID_XML,
                () -> bound(USUAL, "mallory").send("<enable xmlns='urn:xmpp:sm:3'/><a xmlns='urn:xmpp:sm:3'/>"));
        all.put(Condition.NOT_AUTHORIZED, () -> connectAndSend(OPEN + "<message/>"));
        all.put(Condition.NOT_WELL_FORMED, () -> bound(USUAL, "mallory").send("<message><a></b></message>"));
        all.put(Condition.POLICY_VIOLATION, () -> bound(USUAL, "mallory").send("<a>".repeat(1_000)));
        all.put(Condition.RESET, this::expired);
        all.put(Condition.RESOURCE_CONSTRAINT, this::oneComponentTooMany);
        all.put(Condition.RESTRICTED_XML, () -> bound(USUAL, "mallory").send("<message><!-- --></message>"));
        all.put(Condition.SEE_OTHER_HOST, this::redirected);
        all.put(Condition.SYSTEM_SHUTDOWN, this::withoutCluster);
        all.put(
                Condition.UNDEFINED_CONDITION,
                () -> bound(USUAL, "mallory").send("<enable xmlns='urn:xmpp:sm:3'/><a xmlns='urn:xmpp:sm:3' h='9'/>"));
        all.put(Condition.UNSUPPORTED_ENCODING, () -> connectAndSend("<?xml version='1.0' encoding='UTF-16'?>"));
        all.put(
                Condition.UNSUPPORTED_FEATURE,
                () -> kept(new Wire(clients(STRICT)))
                        .send(OPEN + Wire.auth("mallory") + Wire.auth("mallory") + Wire.auth("mallory")));
        all.put(
                Condition.UNSUPPORTED_STANZA_TYPE,
                () -> bound(USUAL, "mallory").send("<message xmlns='jabber:server'/>"));
        all.put(Condition.UNSUPPORTED_VERSION, () -> connectAndSend(OPEN.replace("version='1.0'", "version='0.9'")));
        return all;
    }

    private Wire conflict() throws Exception {
        Wire first = bound(USUAL, "mallory");
        bound(LEAVING, "mallory");
        return first;
    }

    private Wire hostGone() throws Exception {
        commit(Change.of().put("domains", "other.test", new byte[0]));
        String other = OPEN.replace("trestle.test", "other.test");
        Wire wire = connectAndSend(other);
        wire.until("</stream:features>");
        wire.send(Wire.auth("oscar")).until("<success[^>]*>");
        wire.send(other).until("</stream:features>");
        wire.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                .until("</bind></iq>");
        commit(Change.of().delete("domains", "other.test"));
        return wire;
    }

    private Wire oneComponentTooMany() throws Exception {
        for (int i = 0; i < Components.MAX_CONNECTIONS; i++) {
            component("cb2").until("<handshake/>");
        }
        return component("cb2");
    }

    private Wire expired() throws Exception {
        return kept(Wire.authenticated(clients(USUAL), EXPIRING_USER))
                .send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
    }

    private Wire redirected() throws Exception {
        cluster.withoutStandbys(); // A draining node redirects new clients only if no other node can take sessions.
        Wire wire = bound(LEAVING, "mallory");
        servers.get(LEAVING).drainClients("node3.trestle.test");
        kept(new Wire(clients(LEAVING))).send(OPEN).until("<see-other-host[^>]*>node3.trestle.test</see-other-host>");
        return wire;
    }

    private Wire withoutCluster() throws Exception {
        servers.get(LEAVING).drainClients(null);
        Wire wire = bound(LEAVING, "mallory");
        cluster.node(LEAVING).serve(false);
        return wire;
    }

    /**
     * RFC 6120 4.9.3.15: a failure within the administrative domain must not be reported as remote-connection-failed.
     */
    @Test
    void aClusterFailureIsNotReportedAsARemoteFailure() throws Exception {
        InetSocketAddress address = ServerInternals.componentAddress(servers.get(USUAL));
        cluster.log().cut(cluster.node(USUAL).id, true);
        kept(Wire.component(address, "cb1", "secret-of-cb1"))
                .until("<stream:error><internal-server-error .*</stream:error></stream:stream>");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void eachErrorIsSentWithoutAffectingOtherStreams() throws Exception {
        Map<Condition, Provocation> provocations = provocations();
        Set<Condition> covered = EnumSet.copyOf(provocations.keySet());
        covered.addAll(NEVER_SENT);
        assertEquals(EnumSet.allOf(Condition.class), covered);
        Wire alice = bound(USUAL, "alice");
        Wire bridge = component("cb1");
        bridge.until("<handshake/>");
        for (Map.Entry<Condition, Provocation> each : provocations.entrySet()) {
            String condition = each.getKey().elementName();
            each.getValue()
                    .provoke()
                    .until("<stream:error><" + condition + " xmlns=.urn:ietf:params:xml:ns:xmpp-streams.[^>]*>.*"
                            + "</stream:error></stream:stream>");
            alice.send("<message to='any@cb1.trestle.test'><body>" + condition + "</body></message>");
            bridge.until("<body>" + condition + "</body>");
            bridge.send("<message from='any@cb1.trestle.test' to='alice@trestle.test/r'><body>" + condition
                    + "</body></message>");
            alice.until("<body>" + condition + "</body>");
        }
    }
}
