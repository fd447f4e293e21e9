package org.trestle.xmpp.custody;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.ReplicatedClusterFixture.enabled;
import static org.trestle.server.TestCluster.await;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.callbridge.Secret;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.SmallMemoryCluster;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.policy.SessionBudgets;

/** Stanzas that are acknowledged while they wait for a gateway or a sleeping session. Each node is the standby of the previous one. */
final class CustodyTest extends SmallMemoryCluster {
    private static final Jid GATEWAY = Jid.of("cb1." + TestCluster.DOMAIN);
    private static final String UPDATES = "custody-update";

    enum Sender {
        RESUMABLE_CLIENT,
        CLIENT_WITHOUT_RESUMPTION,
        CONNECTOR,
        COMPONENT_WITH_SEQUENCES
    }

    private Peer gateway;
    private String resumptionId;
    private String sequenceName = "link";
    private int sent;

    @BeforeEach
    void connectGateway() throws Exception {
        gateway = track(cluster.node(2).component("cb1"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    @Tag("selection")
    void aGatewayThatDoesNotReadDelaysNoAcknowledgement(Sender kind) throws Exception {
        gateway.blockWrites();
        Peer sender = connect(kind, 0);
        send(sender, GATEWAY, "waits");

        assertAcknowledged(kind, sender);
    }

    @ParameterizedTest
    @EnumSource
    void theStandbyDeliversWhatWasAcknowledgedOnALostNode(Sender kind) throws Exception {
        owe(kind, "first", "second");
        lose(0);

        expectOnlyAtGateway("first", "second");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void owedStanzasSurviveTheLossOfTheNodeThatHasTakenThemOver() throws Exception {
        owe(Sender.CLIENT_WITHOUT_RESUMPTION, "first", "second");
        lose(0);
        lose(1);

        expectOnlyAtGateway("first", "second");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aNewStandbyGetsTheOwedStanzasAndTheFormerOneDiscardsThem() throws Exception {
        owe(Sender.COMPONENT_WITH_SEQUENCES, "first", "second");
        await(cluster.node(1).standbys().setAcceptsReplicas(false));
        cluster.settle();
        assertEquals(0, used(1, SessionBudgets.SESSION_REPLICAS));
        lose(0);

        expectOnlyAtGateway("first", "second");
    }

    /** The second node becomes the standby of the first one again, and reads the beginning of that transfer only after its own loss. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Tag("selection")
    void aLostStandbyKeepsNoReplicaFromALateUpdate(boolean hasNewEpoch) throws Exception {
        TestCluster.Node standby = cluster.node(1);
        await(standby.standbys().setAcceptsReplicas(false));
        owe(Sender.COMPONENT_WITH_SEQUENCES, "once");
        List<byte[]> late = new CopyOnWriteArrayList<>();
        var handler = standby.answers.put(UPDATES, request -> {
            late.add(request);
            return new CompletableFuture<>();
        });
        await(standby.standbys().setAcceptsReplicas(true));
        cluster.settle();
        cluster.node(0).standbys().rebalance();
        cluster.settle();
        assertTrue(late.stream()
                .anyMatch(each -> !CustodyUpdate.decode(each).added().isEmpty()));

        standby.answers.put(UPDATES, handler);
        standby.serve(false);
        cluster.declareLost(standby);
        expectOnlyAtGateway("once");
        pass(2);
        if (hasNewEpoch) {
            standby.startNewEpoch();
        }
        late.forEach(handler::apply);

        assertEquals(0, used(1, SessionBudgets.SESSION_REPLICAS));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theStandbyTakesOverFromAServerThatStopsWhileItsNodeRuns() throws Exception {
        owe(Sender.CLIENT_WITHOUT_RESUMPTION, "first");
        cluster.node(0).internals().close("disabled", false);
        cluster.node(0).internals().closeRouter(false);
        cluster.settle();
        cluster.kill(cluster.node(0));

        expectOnlyAtGateway("first");
    }

    /** The later stanza is on the gateway's node, and would arrive first if that node had no copies of the earlier ones. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSessionThatMovesQueuesItsNextStanzaBehindItsOwedOnes(boolean losesNode) throws Exception {
        Peer sender = owe(Sender.RESUMABLE_CLIENT, "first", "second");
        if (losesNode) {
            lose(0);
        }
        send(resume(sender, 2, resumptionId), GATEWAY, "third");
        cluster.node(losesNode ? 1 : 0).dropsFrames = frame -> true;

        expectOnlyAtGateway("first", "second", "third");
    }

    /** The new session is on the gateway's node, and the first node is slow to send. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    @Tag("slow")
    @Tag("selection")
    void aNewLoginQueuesItsStanzasBehindThoseOfThePreviousOne(boolean logsOut, boolean moves) throws Exception {
        gateway.breakConnection();
        Peer previous = track(cluster.node(0).client("alice", "phone"));
        previous.enable(true, 0);
        send(previous, GATEWAY, "first");
        assertAcknowledged(Sender.RESUMABLE_CLIENT, previous);
        if (logsOut) {
            previous.closeStream();
        }
        Peer next = track(cluster.node(moves ? 0 : 2).client("alice", "phone"));
        if (moves) {
            String id = next.enable(true, 0);
            cluster.settle();
            next = resume(next, 2, id);
        }

        send(next, GATEWAY, "second");

        cluster.node(0).dropsFrames = frame -> true;
        expectOnlyAtGateway("first", "second");
        cluster.node(0).dropsFrames = frame -> false;
        lose(0);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONNECTOR", "COMPONENT_WITH_SEQUENCES"})
    @Tag("slow")
    @Tag("selection")
    void aComponentContinuesInOrderBeforeItsSilentNodeIsDeclaredLost(Sender kind) throws Exception {
        owe(kind, "first", "second");
        cluster.kill(cluster.node(0));
        send(connect(kind, 2), GATEWAY, "third");

        expectOnlyAtGateway("first", "second", "third");
        lose(0);
        assertNull(gateway.next());
    }

    /** The successor is on the gateway's node. Its stanzas would arrive first if it had no copies. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSwitchKeepsTheAcknowledgedStanzasOfTheFormerInstance(boolean losesNode) throws Exception {
        owe(Sender.CONNECTOR, "first", "second");
        if (losesNode) {
            lose(0);
        }

        Peer successor = switchInstance();
        send(successor, GATEWAY, "third");

        expectOnlyAtGateway("first", "second", "third");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theNodeOfAFormerInstanceDeliversOnlyWhatItHasAcknowledged() throws Exception {
        Peer former = owe(Sender.CONNECTOR, "acknowledged");
        var handler = cluster.node(1).answers.remove(UPDATES);
        send(former, GATEWAY, "unacknowledged");
        requestSequence(former);
        passMillis(500);

        endLease();
        track(cluster.node(2).connector("cb2", "successor", false));

        cluster.node(1).answers.put(UPDATES, handler);
        passMillis(500);

        expectOnlyAtGateway("acknowledged");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSwitchKeepsTheStanzasForASleepingSessionButNotTheWithdrawnPresence() throws Exception {
        Peer phone = account(1, "bob");
        String phoneId = enabled(phone);
        lose(1);
        Peer former = connect(Sender.CONNECTOR, 0);
        former.send(Presence.of(Presence.Type.AVAILABLE, null, phone.jid));
        sent++;
        send(former, phone.jid, "first");
        assertAcknowledged(Sender.CONNECTOR, former);

        send(switchInstance(), phone.jid, "second");

        Peer resumed = resume(phone, 2, phoneId);
        resumed.expectMessage("first");
        resumed.expectMessage("second");
        resumed.expectNothing();
    }

    private void endLease() throws Exception {
        await(new ConnectorLeases(cluster.node(2), cluster.timers)
                .update(
                        "cb2." + TestCluster.DOMAIN,
                        lease -> lease.vacated(Lease.Cause.SWITCHED, cluster.timers.now(), "")));
        cluster.settle();
    }

    private Peer switchInstance() throws Exception {
        endLease();
        Peer successor = track(cluster.node(2).connector("cb2", "successor", false));
        sequenceName = "successor";
        sent = 0;
        requestSequence(successor);
        return successor;
    }

    /** The first node discards the session's first stanza after the move. The second one stays behind that of another sender. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aSessionThatReturnsDoesNotReviveWhatItHasLeftInAQueue() throws Exception {
        gateway.breakConnection();
        Peer sender = connect(Sender.RESUMABLE_CLIENT, 0);
        send(sender, GATEWAY, "first");
        var loop = sender.endpoint().loop();
        track(Peer.bind(cluster.node(0), loop, BareJid.of("carol@" + TestCluster.DOMAIN), null))
                .chat(GATEWAY, "other");
        cluster.settle();
        send(sender, GATEWAY, "second");
        Peer moved = resume(sender, 1, resumptionId);
        pass(1);
        Peer returned = track(new Peer(loop, sender.jid.bare()));
        moved.resume(cluster.node(0), returned, resumptionId, 0);
        cluster.settle();
        send(returned, GATEWAY, "third");
        assertAcknowledged(Sender.RESUMABLE_CLIENT, returned);
        cluster.node(1).dropsFrames = frame -> true;
        gateway = track(cluster.node(0).component("cb1"));
        cluster.settle();

        List<String> bodies = gateway.inbox.stream()
                .map(each -> each.children().get(0).text())
                .filter(body -> !body.equals("other"))
                .toList();
        assertEquals(List.of("first", "second", "third"), bodies);
    }

    /** The former node is the first to reach the gateway. */
    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    @Tag("selection")
    void aLostNodeThatReturnsSendsNothingAheadOfWhatItsStandbyHasTakenOver(Sender kind) throws Exception {
        Peer sender = owe(kind, "first");
        send(sender, GATEWAY, "unacknowledged");
        cluster.node(0).serve(false);
        cluster.declareLost(cluster.node(0));
        cluster.node(0).recover();
        cluster.node(1).dropsFrames = frame -> true;
        gateway = track(cluster.node(0).component("cb1"));
        cluster.settle();

        assertNull(gateway.next());
    }

    /** The standby has the first stanza on the event loop of the sender's earlier connection, and takes the second one over on another. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aStandbyThatHasOnlyTheEarlierStanzasTakesOverAllOfThem() throws Exception {
        owe(Sender.COMPONENT_WITH_SEQUENCES, "first").breakConnection();
        Peer visit = connect(Sender.COMPONENT_WITH_SEQUENCES, 1);
        visit.breakConnection();
        Peer sender = connect(Sender.COMPONENT_WITH_SEQUENCES, 0);
        send(sender, GATEWAY, "second");
        assertAcknowledged(Sender.COMPONENT_WITH_SEQUENCES, sender);
        lose(0);
        var earlierLoop = visit.endpoint().loop();
        cluster.node(1).dropsFrames = frame -> earlierLoop.inEventLoop();

        expectOnlyAtGateway("first", "second");
    }

    /** The copy does not reach the first connection, as if that were being drained. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void theNextConnectionOfAPlainComponentGetsNoCopyOfAConfirmedStanza() throws Exception {
        owe(Sender.COMPONENT_WITH_SEQUENCES, "once").breakConnection();
        connect(Sender.COMPONENT_WITH_SEQUENCES, 1);
        cluster.node(1).dropsFrames = frame -> true;
        expectOnlyAtGateway("once");
        pass(1);
        cluster.node(1).dropsFrames = frame -> false;
        gateway.breakConnection();

        expectOnlyAtGateway();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aClaimFetchesMoreThanOneAnswerHolds() throws Exception {
        String[] bodies = {"a".repeat(600_000), "b".repeat(600_000), "c".repeat(600_000)};
        owe(Sender.COMPONENT_WITH_SEQUENCES, bodies);
        cluster.kill(cluster.node(0));
        connect(Sender.COMPONENT_WITH_SEQUENCES, 2);

        expectOnlyAtGateway(bodies);
        lose(0);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aStanzaForASleepingSessionIsAcknowledgedWithoutMovingThatSession() throws Exception {
        Peer phone = account(1, "bob");
        String phoneId = enabled(phone);
        lose(1);
        Peer sender = connect(Sender.RESUMABLE_CLIENT, 0);
        send(sender, phone.jid, "first");
        assertAcknowledged(Sender.RESUMABLE_CLIENT, sender);
        assertEquals(1, cluster.node(2).directory().waiting().size());
        lose(0);
        send(resume(sender, 2, resumptionId), phone.jid, "second");

        Peer resumed = resume(phone, 2, phoneId);
        resumed.expectMessage("first");
        resumed.expectMessage("second");
        resumed.expectNothing();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void noTimeAcknowledgesAStanzaThatTheStandbyLacks() throws Exception {
        gateway.blockWrites();
        var handler = cluster.node(1).answers.remove(UPDATES);
        Peer sender = connect(Sender.RESUMABLE_CLIENT, 0);
        send(sender, GATEWAY, "waits");
        pass(30);
        CompletableFuture<Integer> acknowledged = sender.safe();
        passMillis(1_000);
        assertFalse(acknowledged.isDone());

        cluster.node(1).answers.put(UPDATES, handler);
        passMillis(1_000);
        assertEquals(1, acknowledged.getNow(null));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aReturnedStanzaIsNotDeliveredByAStandbyThatHasMissedItsRemoval() throws Exception {
        Peer sender = owe(Sender.CLIENT_WITHOUT_RESUMPTION, "returned");
        var handler = cluster.node(1).answers.remove(UPDATES);
        cluster.node(1).answers.put(UPDATES, request -> {
            cluster.node(1).answers.remove(UPDATES);
            return handler.apply(request);
        });
        pass(12);
        Stanza error = sender.expectError(Condition.RECIPIENT_UNAVAILABLE, GATEWAY.toString());
        assertFalse(error.children().toString().contains("may or may not"), error::toString);
        assertTrue(used(1, SessionBudgets.SESSION_REPLICAS) > 0);
        gateway = track(cluster.node(2).component("cb1"));
        lose(0);

        assertNull(gateway.next());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theStandbyForgetsADeliveredStanza() throws Exception {
        owe(Sender.COMPONENT_WITH_SEQUENCES, "first");
        assertTrue(used(1, SessionBudgets.SESSION_REPLICAS) > 0);
        expectOnlyAtGateway("first");
        pass(2);

        assertEquals(0, used(1, SessionBudgets.SESSION_REPLICAS));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aStanzaThatIsConfirmedAtOnceIsNotReplicated() throws Exception {
        Peer sender = connect(Sender.CONNECTOR, 0);
        passMillis(1_000);
        cluster.node(1).answers.remove(UPDATES);
        send(sender, GATEWAY, "confirmed");

        assertAcknowledged(Sender.CONNECTOR, sender);
        gateway.expectMessage("confirmed");
    }

    @ParameterizedTest
    @EnumSource(names = {"CLIENT_WITHOUT_RESUMPTION", "COMPONENT_WITH_SEQUENCES"})
    @Tag("slow")
    @Tag("selection")
    void beyondTheBoundOnlyStanzasForThatRecipientAreReturned(Sender kind) throws Exception {
        gateway.blockWrites();
        Peer healthy = track(cluster.node(2).component("cb3"));
        Peer sender = connect(kind, 0);
        for (int bytes : List.of(200_000, 20_000, 2_000, 200)) {
            sender.drained();
            for (int i = 0; i < 30; i++) {
                send(sender, GATEWAY, "x".repeat(bytes));
            }
            sender.expectError(Condition.RESOURCE_CONSTRAINT, GATEWAY.toString());
        }
        sender.drained();

        for (Peer each : List.of(sender, account(0, "carol"))) {
            send(each, healthy.jid, "y".repeat(20_000));
            healthy.expectMessage("y".repeat(20_000));
            assertNull(each.next());
        }
    }

    /** The healthy recipient's event loop waits until the whole burst is queued. */
    @ParameterizedTest
    @CsvSource({
        "CLIENT_WITHOUT_RESUMPTION, false",
        "CLIENT_WITHOUT_RESUMPTION, true",
        "CONNECTOR, false",
        "CONNECTOR, true"
    })
    @Tag("slow")
    @Tag("selection")
    void twoFullQueuesLeaveRoomForABurstToAHealthyRecipient(Sender kind, boolean isForClient) throws Exception {
        await(cluster.node(0).callBridges.addSecret("cb4", Secret.of("secret-of-cb4")));
        cluster.settle();
        List<Peer> slow = List.of(
                gateway.blockWrites(), track(cluster.node(2).component("cb4")).blockWrites());
        Peer sender = connect(kind, 0);
        Peer filler = kind == Sender.CONNECTOR ? sender : track(cluster.node(0).component("cb2"));
        for (Peer each : List.of(sender, filler)) {
            for (int i = 0; i < 50; i++) {
                each.chat(slow.get(i % 2).jid, "x".repeat(100_000));
                cluster.settle();
            }
            assertTrue(each.drained() > 0, "the bound is exceeded");
        }
        passMillis(1_000);
        EventLoop otherLoop = Stream.generate(cluster::loop)
                .filter(each -> !each.equals(sender.loop))
                .findFirst()
                .orElseThrow();
        Peer healthy = track(
                isForClient
                        ? Peer.bind(cluster.node(0), otherLoop, BareJid.of("carol@" + TestCluster.DOMAIN), null)
                        : Peer.attach(
                                cluster.node(0),
                                otherLoop,
                                DomainJid.of("cb3." + TestCluster.DOMAIN),
                                "secret-of-cb3"));
        cluster.settle();

        sender.on(() -> {
            CompletableFuture<Void> queued = new CompletableFuture<>();
            otherLoop.execute(queued::join);
            try {
                for (int i = 0; i < 7; i++) {
                    sender.endpoint()
                            .stanza(new Message(
                                    Message.Type.CHAT, healthy.jid, null, null, null, Peer.body("y".repeat(20_000))));
                }
            } finally {
                queued.complete(null);
            }
            return true;
        });
        cluster.settle();

        assertNull(sender.next());
        assertEquals(7, healthy.drained());
    }

    /** Together, the senders exceed the connection's queue before those of their own nodes. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Tag("selection")
    void theNextConnectionGetsNoStanzaThatTheFormerOneHasReturned(boolean losesSendersNode) throws Exception {
        gateway.blockWrites();
        List<Peer> senders = List.of(anonymous(0), anonymous(1), anonymous(2));
        senders.get(0).enable(false, 0);
        Set<String> accepted = new HashSet<>();
        int returnedByConnection = 0;
        for (int i = 0; i < 120; i++) {
            Peer sender = senders.get(i % senders.size());
            String id = "stanza-" + i;
            Element body = Element.of("body", Namespaces.CLIENT)
                    .text("x".repeat(100_000))
                    .build();
            sender.send(new Message(Message.Type.CHAT, GATEWAY, null, id, null, Payload.of(body)));
            cluster.settle();
            Stanza error = sender.next();
            if (error == null) {
                accepted.add(id);
            } else if (error.children().toString().contains("may or may not")) {
                returnedByConnection++;
            }
        }
        assertTrue(returnedByConnection > 0);
        if (losesSendersNode) {
            senders.get(0).safe();
            passMillis(500);
            lose(0);
        }
        gateway.breakConnection();
        gateway = track(cluster.node(1).component("cb1"));
        cluster.settle();

        for (Stanza each = gateway.next(); each != null; each = gateway.next()) {
            assertTrue(accepted.remove(each.id()), each.id());
        }
        assertEquals(Set.of(), accepted);
    }

    /** Connects the sender. A component continues its sequence behind the stanzas that were sent so far. */
    private Peer connect(Sender kind, int node) throws Exception {
        Peer sender = switch (kind) {
            case RESUMABLE_CLIENT, CLIENT_WITHOUT_RESUMPTION -> account(node, "alice");
            case CONNECTOR -> track(cluster.node(node).connector("cb2", "link", sent > 0));
            case COMPONENT_WITH_SEQUENCES -> track(cluster.node(node).component("cb2"));
        };
        if (isClient(kind)) {
            resumptionId = sender.enable(kind == Sender.RESUMABLE_CLIENT, 0);
        } else {
            requestSequence(sender);
            sender.drained();
        }
        return sender;
    }

    private static boolean isClient(Sender kind) {
        return kind == Sender.RESUMABLE_CLIENT || kind == Sender.CLIENT_WITHOUT_RESUMPTION;
    }

    private void requestSequence(Peer component) throws Exception {
        Element sequence = Element.of("sequence", "urn:trestle:sequence:0")
                .attribute("name", sequenceName)
                .attribute("count", Integer.toString(sent))
                .build();
        component.send(Iq.of(Iq.Type.SET, null, null, "sequence-" + sent, sequence));
        cluster.settle();
    }

    private void send(Peer sender, Jid to, String body) throws Exception {
        sender.chat(to, body);
        sent++;
        cluster.settle();
    }

    /** Checks that everything that was sent so far is acknowledged within half a second. */
    private void assertAcknowledged(Sender kind, Peer sender) throws Exception {
        if (isClient(kind)) {
            CompletableFuture<Integer> acknowledged = sender.safe();
            passMillis(500);
            assertEquals(sent, acknowledged.getNow(null));
        } else {
            requestSequence(sender);
            passMillis(500);
            assertEquals("sequence-" + sent, sender.next() instanceof Iq answer ? answer.id() : null);
        }
    }

    /** Lets a sender on the first node write to the absent gateway, and get its acknowledgement. */
    private Peer owe(Sender kind, String... bodies) throws Exception {
        gateway.breakConnection();
        Peer sender = connect(kind, 0);
        for (String body : bodies) {
            send(sender, GATEWAY, body);
        }
        assertAcknowledged(kind, sender);
        return sender;
    }

    private void expectOnlyAtGateway(String... bodies) throws Exception {
        cluster.settle();
        gateway = track(cluster.node(2).component("cb1"));
        cluster.settle();
        for (String body : bodies) {
            gateway.expectMessage(body);
        }
        assertNull(gateway.next());
    }

    private void lose(int node) throws Exception {
        cluster.settle();
        cluster.kill(cluster.node(node));
        cluster.declareLost(cluster.node(node));
        cluster.settle();
    }

    private void passMillis(int millis) throws Exception {
        for (int passed = 0; passed < millis; passed += 100) {
            cluster.timers.advance(Duration.ofMillis(100));
            cluster.settle();
        }
    }
}
