package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.link.ScriptedNodes.Socket;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;

final class ComponentLinkTest {
    private static final DomainJid BRIDGE = DomainJid.of("cb1.example.com");
    private static final String HEADER =
            "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' id='1'>";

    private final ScriptedNodes nodes = new ScriptedNodes();
    private ComponentLink link;
    private Socket a;
    private Socket b;
    private int logIndex;

    private void connect(@Nullable Duration giveUpAfter, boolean prefersFirstNodes) {
        link = new ComponentLink(
                nodes.environment(giveUpAfter), BRIDGE, ScriptedNodes.SERVER, "secret", prefersFirstNodes, nodes);
        link.start();
        a = accept("a");
        b = accept("b");
        a.send("<iq type='result' id='sequence-0'/>");
        a.take();
    }

    private void connect() {
        connect(ScriptedNodes.GIVE_UP_AFTER, false);
    }

    private Socket accept(String host) {
        return accept(host, "<handshake connector='1' node='" + host + "' index='" + ++logIndex + "'/>");
    }

    private Socket accept(String host, String answer) {
        Socket socket = nodes.socket(host);
        socket.link.connected();
        socket.send(HEADER);
        socket.take();
        socket.send(answer);
        return socket;
    }

    @Test
    void theActiveNodeIsTheOneThatTheClusterHasRegisteredLast() {
        connect();
        assertEquals("a", link.status().node().host());
        assertEquals("b", link.status().activeNode().host());

        a.link.closed("reset", false);
        Socket c = accept("c", "<handshake connector='1' node='c' index='20'/>");
        b.link.closed("reset", false);
        nodes.pass(2500, c);
        accept("a", "<handshake connector='1' node='a' index='19'/>");
        assertEquals("c", link.status().activeNode().host());
    }

    @Test
    void aNodeOnAnotherHostDeliversInPlaceOfTheLocalOne() {
        connect();
        b.isOnThisHost = true;
        send("one");
        nodes.pass(3500, a, b);
        assertTrue(a.closed);
        assertTrue(ids(b).contains("one"));
        b.send("<iq type='result' id='sequence-1'/>");

        Socket c = accept("c");
        nodes.pass(4000, b, c);
        assertFalse(b.closed || c.closed);
        assertEquals("c", link.status().activeNode().host());
    }

    @Test
    void theConnectionsStayIfAllNodesAreOnThisHost() {
        connect();
        a.isOnThisHost = true;
        b.isOnThisHost = true;
        nodes.pass(4000, a, b);
        assertFalse(a.closed || b.closed);
    }

    private void send(String id, Element... content) {
        assertTrue(link.send(Iq.of(Iq.Type.SET, BRIDGE, Jid.of("bob@example.com/desk"), id, content)));
    }

    /** Returns the IDs of the written stanzas. */
    private static List<String> ids(Socket socket) {
        return Pattern.compile(" id='([^']*)'")
                .matcher(socket.take())
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String tracked(int position, String id) {
        return "<origin xmlns='urn:trestle:connector:0' stanza='" + position + "' id='bob/" + id + "'/><presence id='"
                + id + "' from='bob@example.com/desk' to='cb1.example.com'/>";
    }

    @Test
    void onlyUnacknowledgedStanzasAreResentWithTheirNumbers() {
        connect();
        send("one");
        send("two");
        a.send("<iq type='result' id='sequence-1'/>");
        assertEquals(List.of("one", "sequence-1", "two", "sequence-2"), ids(a));
        a.link.closed("reset", false);
        assertEquals(List.of("sequence-1", "two"), ids(b));
        accept("c");
    }

    @Test
    void aMessageThatWasReturnedIsNotResent() {
        connect();
        assertTrue(link.send(Message.of(Message.Type.NORMAL, BRIDGE, Jid.of("bob@example.com/desk"))));
        send("two");
        b.send("<origin xmlns='urn:trestle:connector:0' stanza='1' id='!@cb1.example.com/" + link.uniqueName + "/1'/>"
                + "<message type='error' from='bob@example.com/desk' to='cb1.example.com'/>");
        a.link.closed("reset", false);
        assertEquals(List.of("sequence-0", "answered", "two"), ids(b));
    }

    @Test
    void aRefusedSequenceRequestAcknowledgesNothing() {
        connect();
        send("one");
        a.send("<iq type='error' id='sequence-1'/>");
        a.link.closed("reset", false);
        assertEquals(List.of("sequence-0", "one"), ids(b));
    }

    @Test
    void aSilentNodeIsLeftAfterThreeSeconds() {
        connect();
        send("one");
        nodes.pass(3000, b);
        assertFalse(a.closed);
        nodes.pass(250, b);
        assertTrue(a.aborted);
        assertTrue(ids(b).contains("one"));
    }

    @Test
    void aNodeThatOnlySendsHeartbeatsIsLeftAndTheNextGetsMoreTime() {
        connect();
        send("one");
        nodes.pass(6000, a, b);
        assertFalse(a.closed);
        nodes.pass(250, a, b);
        assertTrue(a.aborted);
        assertTrue(ids(b).contains("one"));

        Socket c = accept("c");
        nodes.pass(12_000, b, c);
        assertFalse(b.closed);
        nodes.pass(250, b, c);
        assertTrue(ids(c).contains("one"));
    }

    @Test
    void aSilentConnectionToTheOnlyRunningNodeIsReplacedWithinFourSeconds() {
        connect();
        b.link.closed("reset", false);
        nodes.pass(3250);
        assertTrue(a.aborted);
        nodes.sockets.stream()
                .filter(each -> !each.closed)
                .toList()
                .forEach(each -> each.link.closed("refused", false));
        nodes.pass(500);
        assertFalse(accept("a").closed);
    }

    @Test
    void aStandbyOutlastsItsTimeoutAndAnOutageOfTheCluster() {
        link = new ComponentLink(
                nodes.environment(Duration.ofSeconds(5)), BRIDGE, ScriptedNodes.SERVER, "secret", false, nodes);
        link.start();
        a = accept("a", new StandbyAnswer(false, PingHabit.IGNORES).xml());
        for (int tick = 0; tick < 40; tick++) {
            a.send(new StandbyAnswer(false, PingHabit.IGNORES).xml());
            nodes.pass(250);
        }
        nodes.timers.advance(Duration.ofHours(1));
        assertEquals(List.of(), nodes.events);
        assertTrue(link.isOpen());
    }

    @Test
    void anInvitedInstanceWaitsForAsLongAsANodeAnswers() {
        link = new ComponentLink(
                nodes.environment(Duration.ofSeconds(5)), BRIDGE, ScriptedNodes.SERVER, "secret", false, nodes);
        link.start();
        a = accept("a", new StandbyAnswer(true, PingHabit.IGNORES).xml());
        for (int tick = 0; tick < 40; tick++) {
            a.send(new StandbyAnswer(true, PingHabit.IGNORES).xml());
            nodes.pass(250);
        }
        assertEquals(List.of(), nodes.events);
        nodes.pass(10_000);
        assertEquals(List.of("failed: remote-connection-failed"), nodes.events);
    }

    @Test
    void aStandbyWaitsAndIsToldWhenItLosesTheLease() {
        link = new ComponentLink(
                nodes.environment(ScriptedNodes.GIVE_UP_AFTER), BRIDGE, ScriptedNodes.SERVER, "secret", false, nodes);
        link.start();
        a = accept("a", new StandbyAnswer(false, PingHabit.IGNORES).xml());
        for (int tick = 0; tick < 40; tick++) {
            nodes.pass(250);
            assertTrue(a.take().startsWith("<handshake"));
            a.send(new StandbyAnswer(false, PingHabit.IGNORES).xml());
        }
        assertTrue(link.status().isStandby());
        a.send("<handshake connector='1' lease='1'/>");
        assertFalse(link.status().isStandby());
        a.send(ScriptedNodes.streamError("conflict"));
        assertEquals(List.of("failed: connection-timeout"), nodes.events);
    }

    @Test
    void aStalledNodeIsKeptWhileNoOtherAnswers() {
        connect();
        send("one");
        nodes.pass(20_000, a);
        assertFalse(a.closed);
    }

    @Test
    void aNodeIsKeptForAsLongAsItSlowsTheLinkDown() {
        connect();
        send("one");
        for (int i = 0; i < 20; i++) {
            a.send(ConnectorProtocol.SLOWED.toString());
            nodes.pass(1000, a, b);
        }
        assertFalse(a.closed);
        nodes.pass(5500, a, b);
        assertTrue(a.closed);
    }

    @Test
    void acknowledgementsThatTheLinkHasNotReadAreNoStall() {
        connect();
        send("one");
        link.reading(false);
        nodes.pass(20_000);
        link.reading(true);
        nodes.pass(1000, a, b);
        assertFalse(a.closed);
    }

    @Test
    void aThirdNodeTakesOverWhenBothFallSilentUntilTheyReturn() {
        connect(null, true);
        send("one");
        nodes.pass(2250);
        Socket c = accept("c");
        nodes.pass(1000, c);
        assertTrue(ids(c).contains("one"));

        nodes.pass(2000, c);
        c.send("<iq type='result' id='sequence-0'/><iq type='result' id='sequence-" + link.output.added() + "'/>");
        a = accept("a");
        nodes.pass(5000, a, c);
        c.send("<iq type='result' id='sequence-" + link.output.added() + "'/>");
        nodes.pass(4000, a, accept("b"), c);
        assertTrue(c.closed && !c.aborted);
        assertFalse(c.take().contains("</stream:stream>"));
    }

    @Test
    void aStanzaThatArrivesOverBothConnectionsIsDeliveredOnceAndAcknowledgedOnBoth() {
        connect();
        b.send(tracked(1, "one") + tracked(2, "two"));
        a.send(tracked(2, "two") + tracked(3, "three"));
        assertEquals(List.of("one", "two", "three"), nodes.events);
        assertEquals("<received xmlns='urn:trestle:connector:0' count='2'/>", b.take());
        assertEquals("<received xmlns='urn:trestle:connector:0' count='3'/>", a.take());
    }

    @Test
    void anAnsweredRequestIsNotResentAndASecondAnswerIsDropped() {
        connect();
        send("one");
        send("two");
        String answer = "<iq type='result' from='bob@example.com/desk' to='cb1.example.com' id='%s'/>";
        b.send(answer.formatted("one"));
        a.link.closed("reset", false);
        assertEquals(List.of("sequence-0", "answered", "two"), ids(b));
        b.send(answer.formatted("two") + answer.formatted("two"));
        assertEquals(List.of("one", "two"), nodes.events);
    }

    @Test
    void aRequestOfANodeIsAnsweredOnItsOwnConnection() {
        connect();
        b.send("<iq type='set' id='lookup' from='example.com' to='cb1.example.com'><join xmlns='urn:example'/></iq>");
        link.send(Iq.of(Iq.Type.RESULT, BRIDGE, Jid.of("example.com"), "lookup"));
        assertEquals(List.of("lookup"), ids(b));
    }

    @Test
    void aSecondAddressOfAConnectedNodeIsNotKept() {
        connect();
        b.link.closed("reset", false);
        assertTrue(accept("c", "<handshake connector='1' node='a'/>").closed);
        nodes.pass(2500, a);
        nodes.socket("b");
        assertEquals(
                1, nodes.sockets.stream().filter(each -> each.host.equals("c")).count());
    }

    @Test
    void nodesAndCertificatesAreLearnedAndKeptWhileTheirNodeIsDown() {
        connect();
        for (List<String> fingerprints : List.of(List.of("old"), List.of("renewed"), List.<String>of())) {
            nodes.pass(250, a, b);
            NodeList list = new NodeList(List.of(new NodeList.Node("d", "d", 1, 2, fingerprints)));
            a.send("<iq type='result' from='example.com' id='" + ids(a).get(0) + "'>" + list.element() + "</iq>");
            a.send("<iq type='result' id='sequence-" + link.output.added() + "'/>");
            nodes.pass(4750, a, b);
        }
        assertEquals(List.of("renewed"), nodes.known.fingerprints());
        assertEquals(2, nodes.saved.size());
        assertEquals(List.of(), nodes.events);

        b.link.closed("reset", false);
        nodes.socket("c").link.closed("refused", false);
        accept("d");
    }

    @Test
    void withoutANodeTheSenderIsPausedAndTheLinkFailsAfterItsTime() {
        connect();
        a.send(ScriptedNodes.streamError("system-shutdown"));
        b.send(ScriptedNodes.streamError("system-shutdown"));
        Element large =
                Element.of("data", "urn:example").text("x".repeat(600_000)).build();
        send("one", large);
        assertTrue(link.isWritable());
        send("two", large);
        assertFalse(link.isWritable());
        nodes.pass(60_000);
        assertEquals(List.of(), nodes.events);
        nodes.pass(250);
        assertEquals(List.of("failed: remote-connection-failed"), nodes.events);
    }

    @Test
    void theResendBufferIsBounded() {
        connect();
        Element large =
                Element.of("data", "urn:example").text("x".repeat(5 << 20)).build();
        send("one", large);
        assertFalse(link.send(Iq.of(Iq.Type.SET, BRIDGE, BRIDGE, "two", large)));
    }

    @Test
    void aRevocationEndsAConnectorsLink() {
        connect();
        a.send(ScriptedNodes.streamError("not-authorized"));
        assertEquals(List.of("failed: not-authorized"), nodes.events);
        assertTrue(b.closed);
    }

    @Test
    void serversThatProveNoMembershipAreBelievedOnlyIfMostRefuse() {
        new ComponentLink(
                        nodes.environment(ScriptedNodes.GIVE_UP_AFTER),
                        BRIDGE,
                        ScriptedNodes.SERVER,
                        "secret",
                        false,
                        nodes)
                .start();
        for (String host : List.of("a", "b")) {
            assertEquals(List.of(), nodes.events);
            nodes.socket(host).isMember = false;
            accept(host, ScriptedNodes.streamError("host-unknown"));
        }
        assertEquals(List.of("failed: host-unknown"), nodes.events);
    }

    @Test
    void thePackagedBridgeRetriesAfterARevocation() {
        connect(null, false);
        a.send(ScriptedNodes.streamError("not-authorized"));
        accept("c");
        assertEquals(List.of(), nodes.events);
    }

    @Test
    void aFinishingLinkDeliversItsOutputAndLeavesItsInputToTheCluster() {
        connect();
        send("one");
        CompletableFuture<Void> closed = link.finish(false).toCompletableFuture();
        b.send(tracked(1, "late"));
        assertFalse(closed.isDone());
        a.send("<iq type='result' id='sequence-1'/>");
        assertTrue(closed.isDone() && a.closed && b.closed);
        assertEquals("", b.take());
        assertEquals(List.of(), nodes.events);
    }

    @Test
    void aLinkThatIsHeldOpenOutlastsAShortGiveUpTime() {
        connect(Duration.ofSeconds(10), false);
        link.holdOpen(true);
        CompletableFuture<Void> closed = link.finish(false).toCompletableFuture();
        nodes.pass((int) ConnectorProtocol.STOP_TIMEOUT.toMillis(), a, b);
        assertFalse(closed.isDone());
        link.holdOpen(false);
        assertTrue(closed.isDone());
        assertEquals(List.of(), nodes.events);
    }

    @Test
    void aLinkThatIsHeldOpenGivesUpWhenNoNodeAnswers() {
        connect(Duration.ofSeconds(10), false);
        link.holdOpen(true);
        link.finish(false);
        nodes.pass(15_000);
        assertEquals(List.of("failed: remote-connection-failed"), nodes.events);
    }

    @Test
    void aFinishingLinkGivesUpWhenItsOutputIsNotAcknowledged() {
        connect(Duration.ofSeconds(10), false);
        send("one");
        link.finish(false);
        nodes.pass(11_000, a, b);
        assertEquals(List.of("failed: remote-connection-failed"), nodes.events);
    }

    @Test
    void closingEndsBothStreamsGracefully() {
        connect();
        link.close();
        for (Socket node : List.of(a, b)) {
            assertTrue(node.closed && node.take().endsWith("</stream:stream>"));
        }
    }

    @Test
    void theNodeNamesTheServerOfAComponentBesideItsDomain() {
        link = new ComponentLink(nodes.environment(null), BRIDGE, ScriptedNodes.SERVER, "secret", false, nodes);
        link.start();
        a = accept("a", "<handshake connector='1' node='a' server='chat.example.com'/>");
        a.send("<iq type='result' id='sequence-0' from='chat.example.com'/>");
        a.take();

        link.ask(BRIDGE, Iq.Type.GET, Element.of("ping", "urn:xmpp:ping").build());

        assertTrue(a.take().contains("to='chat.example.com'"));
    }
}
