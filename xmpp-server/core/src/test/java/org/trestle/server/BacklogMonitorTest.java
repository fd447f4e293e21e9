package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.RecipientBacklog.Kind;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.policy.SessionLimits;

final class BacklogMonitorTest {
    private static final String LARGE = "x".repeat(70_000);

    private final Logger logger = (Logger) LoggerFactory.getLogger(BacklogMonitor.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private TestCluster cluster;
    private Peer alice;

    private static final class FocusAccount implements Feature {
        @Override
        public ImplementedSpecification info() {
            return new ImplementedSpecification("XEP-0340", "A service account", "0.2");
        }

        @Override
        public void install(FeatureContext context) {
            context.markEssential(account -> account.toString().startsWith("focus@"));
        }
    }

    @BeforeEach
    void start() throws Exception {
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        cluster = new TestCluster(
                2, SessionLimits.DEFAULT, () -> List.of(new PresenceWithoutRosters(), new FocusAccount()));
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        logger.detachAppender(log);
        logger.setLevel(null);
        cluster.close();
    }

    private void pass(int seconds) throws Throwable {
        pass(seconds, () -> {});
    }

    private void pass(int seconds, Executable eachSecond) throws Throwable {
        for (int i = 0; i < seconds; i++) {
            eachSecond.execute();
            cluster.settle();
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    private List<RecipientBacklog> lasting(int node) {
        return cluster.node(node).core.backlogs().all().stream()
                .filter(RecipientBacklog::isLasting)
                .toList();
    }

    private List<String> names(int node) {
        return lasting(node).stream().map(RecipientBacklog::name).toList();
    }

    private List<String> logged() {
        return log.list.stream()
                .map(line -> line.getLevel() + " " + line.getFormattedMessage().split(";", 2)[0])
                .toList();
    }

    private Backlog inSessionList(Peer peer) {
        return cluster.node(1)
                .core
                .online()
                .filter(each -> each.jid().equals(peer.jid.toString()))
                .findFirst()
                .orElseThrow()
                .lastingBacklog();
    }

    @Test
    void aComponentThatStopsReadingIsNamedUntilAnotherConnectionReads() throws Throwable {
        Peer gateway = cluster.node(1).component("cb1").blockWrites();
        Peer bob = cluster.node(1).client("bob", "b");
        alice.chat(gateway.jid, LARGE).chat(gateway.jid, "2");
        bob.chat(gateway.jid, "3");
        pass(9);
        assertEquals(List.of(), logged());

        pass(4);
        assertEquals(List.of("the component cb1.trestle.test"), names(0));
        assertEquals(2, lasting(0).get(0).total().stanzas());
        RecipientBacklog whole = await(RecipientBacklog.RPC.call(
                        cluster.node(0).rpc(), cluster.node(1).self(), RpcCodec.None.VALUE))
                .get(0)
                .plus(lasting(0).get(0));
        assertEquals("3 stanzas (70 KiB, up to 12 s old)", whole.total().describe());
        assertTrue(
                logged().contains(
                                "WARN the component cb1.trestle.test has a lasting backlog on this node: 2 stanzas (69 KiB, up to 10 s old)"),
                logged().toString());

        gateway.breakConnection();
        cluster.node(1).component("cb1");
        pass(3);
        assertEquals(List.of(), names(0));
        assertEquals(List.of(), names(1));
        assertEquals(
                2,
                logged().stream()
                        .filter(line -> line.startsWith("INFO the component cb1.trestle.test no longer has"))
                        .count());
    }

    @Test
    void theSlowInstanceOfAPoolIsNamed() throws Throwable {
        await(cluster.node(0).callBridges.setPool("cb1", true));
        Peer slow = cluster.node(1).connector("cb1", "media1", false);
        Peer idle = cluster.node(1).connector("cb1", "media2", false);
        // Like the stanza of a room, this one passes through no sender's queue.
        slow.on(() -> slow.endpoint()
                .deliver(new Message(Message.Type.CHAT, slow.jid, alice.jid, null, null, Peer.body("1")), null));
        pass(13, () -> {
            slow.space();
            idle.space()
                    .isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                            .attribute("count", String.valueOf(idle.inbox.size()))
                            .build());
        });
        assertEquals(List.of("the component cb1.trestle.test (instance media1)"), names(1));
        assertEquals(
                Set.of("media1"),
                RecipientBacklog.decode(RecipientBacklog.encode(lasting(1)))
                        .get(0)
                        .ofSlowInstances()
                        .keySet());
    }

    @Test
    void aBusyClientHasNoLastingBacklogUntilItFallsBehind() throws Throwable {
        Peer bob = cluster.node(1).client("bob", "b");
        bob.enable(true, 0);
        alice.chat(bob.jid, "first").chat(bob.jid, "second");
        int[] acknowledged = {0};
        pass(20, () -> {
            alice.chat(bob.jid, LARGE);
            bob.space().acknowledge(acknowledged[0]++);
        });
        assertNull(inSessionList(bob));
        assertEquals(List.of(), logged());

        pass(10, bob::space);
        assertEquals(3, inSessionList(bob).stanzas());
        assertEquals(
                List.of(
                        "INFO the client \"bob@trestle.test/b\" has a lasting backlog on this node: 3 stanzas (206 KiB, up to 10 s old)"),
                logged());
        assertEquals(List.of(), await(cluster.node(1).core.backlogs().answer(RpcCodec.None.VALUE)));
    }

    @Test
    void aClientWithoutStreamManagementIsJudgedByItsBuffer() throws Throwable {
        Peer bob = cluster.node(1).client("bob", "b");
        pass(15, () -> {
            bob.reportsOutput(0);
            bob.reportsOutput(102_400);
        });
        assertNull(inSessionList(bob));
        pass(12);
        assertEquals("output (100 KiB, up to 11 s old)", inSessionList(bob).describe());
    }

    @Test
    void aFewStanzasForASuspendedPhoneAreNotLogged() throws Throwable {
        Peer bob = cluster.node(1).client("bob", "b");
        bob.enable(true, 0);
        alice.chat(bob.jid, "1");
        pass(13);
        assertNotNull(inSessionList(bob));
        assertEquals(List.of(), logged());
    }

    @Test
    void onlyAServiceAccountHasABacklogWhileItIsDetached() throws Throwable {
        for (String account : List.of("bob", "focus")) {
            Peer peer = cluster.node(1).client(account, "r");
            peer.enable(true, 0);
            peer.breakConnection();
            alice.chat(Jid.of(account + "@trestle.test/r"), LARGE);
        }
        pass(13);
        assertEquals(List.of("the service account focus@trestle.test/r"), names(1));
    }

    private static RecipientBacklog backlog(Kind kind, String address, int ageSeconds) {
        return RecipientBacklog.inQueue(kind, address, new Backlog(9, 102_400, Duration.ofSeconds(ageSeconds)));
    }

    @Test
    void aBacklogNearTheLimitIsLoggedOnceAndThenRarely() {
        BacklogMonitor monitor = new BacklogMonitor(0);
        long reminder = BacklogMonitor.REMINDER_INTERVAL.toNanos();
        for (int age : new int[] {9, 10, 5, 11, 6}) {
            monitor.update(List.of(backlog(Kind.COMPONENT, "sms", age)), 0);
        }
        monitor.update(List.of(backlog(Kind.COMPONENT, "sms", 7)), reminder - 1);
        monitor.update(List.of(backlog(Kind.COMPONENT, "sms", 8)), reminder);
        monitor.update(List.of(backlog(Kind.COMPONENT, "sms", 4)), reminder);
        monitor.update(List.of(backlog(Kind.COMPONENT, "sms", 9)), reminder);
        assertEquals(
                List.of(
                        "WARN the component sms has a lasting backlog on this node: 9 stanzas (100 KiB, up to 10 s old)",
                        "WARN the component sms still has a lasting backlog on this node: 9 stanzas (100 KiB, up to 8 s old)",
                        "INFO the component sms no longer has a lasting backlog on this node"),
                logged());
    }

    @Test
    void manyClientsNeitherFloodTheLogNorHideAServer() {
        BacklogMonitor monitor = new BacklogMonitor(0);
        List<RecipientBacklog> crowd = IntStream.range(0, 100)
                .mapToObj(i -> backlog(Kind.CLIENT, "guest@a.test/\u202e\"" + i, 10))
                .toList();
        monitor.update(crowd, 0);
        monitor.update(crowd, 1);
        assertEquals(BacklogMonitor.MAX_NAMES_PER_INTERVAL, logged().size());
        assertTrue(logged().get(0).startsWith("INFO the client \"guest@a.test/\\u202e\\\"0\" has"), logged().get(0));

        monitor.update(List.of(backlog(Kind.SERVER, "b.test", 10)), 2);
        assertEquals(2 * BacklogMonitor.MAX_NAMES_PER_INTERVAL + 1, logged().size());

        log.list.clear();
        monitor.update(crowd, BacklogMonitor.NAMES_INTERVAL.toNanos());
        assertEquals(1 + BacklogMonitor.MAX_NAMES_PER_INTERVAL, logged().size());
    }
}
