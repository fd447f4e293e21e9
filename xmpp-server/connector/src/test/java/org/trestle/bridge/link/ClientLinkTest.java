package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.link.ScriptedNodes.Socket;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

final class ClientLinkTest {
    private static final String OPENING =
            "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'><stream:features/>";
    private static final String SM = " xmlns='urn:xmpp:sm:3'";
    private static final String PASSWORD = "AGZvY3VzAHNlY3JldA==";

    private final ScriptedNodes nodes = new ScriptedNodes();
    private final ClientLink link = new ClientLink(
            nodes.environment(ScriptedNodes.GIVE_UP_AFTER), DomainJid.of("example.com"), "focus", PASSWORD, nodes);

    @BeforeEach
    void start() {
        link.start();
    }

    /** Plays a node up to the point at which it has the password. */
    private Socket receivePassword(String host) {
        Socket socket = nodes.socket(host);
        socket.link.connected();
        socket.send(OPENING);
        assertFalse(socket.take().contains(PASSWORD));
        socket.send("<proceed xmlns='" + Namespaces.TLS + "'/>");
        socket.send(OPENING);
        assertTrue(socket.secured && socket.take().contains(PASSWORD));
        return socket;
    }

    private Socket logIn(String host) {
        Socket socket = receivePassword(host);
        socket.send("<success xmlns='" + Namespaces.SASL + "'/>");
        socket.take();
        socket.send(OPENING);
        return socket;
    }

    private void bind() {
        link.bind(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "bind",
                Element.of("bind", Namespaces.BIND).build()));
    }

    private Socket session() {
        Socket a = logIn("a");
        bind();
        a.send("<message id='early'/><iq type='result' id='bind'/><enabled" + SM + " id='session'/>");
        assertEquals(List.of("authenticated", "bound", "early"), nodes.events);
        nodes.events.clear();
        a.take();
        return a;
    }

    private void send(String id) {
        link.send(Iq.of(Iq.Type.RESULT, null, null, id));
    }

    private static String saslFailure(String condition) {
        return "<failure xmlns='" + Namespaces.SASL + "'><" + condition + "/></failure>";
    }

    @Test
    void theSessionResumesOnTheFirstNodeThatAnswersAfterThreeSecondsOfSilence() {
        Socket a = session();
        send("one");
        send("two");
        a.send("<message id='in'/>");
        nodes.pass(3750);
        assertTrue(a.aborted);
        Socket b = nodes.socket("b");
        Socket c = logIn("c");
        assertTrue(b.closed);
        assertEquals(
                "<resume" + SM + " previd='session' h='1' heartbeat='true'"
                        + link.leaseRequest(false).xml() + "/>",
                c.take());

        c.send("<resumed" + SM + " h='1'/>");
        String resent = c.take();
        assertTrue(resent.contains("'two'") && !resent.contains("'one'"), resent);
        assertEquals(List.of("in"), nodes.events);
    }

    @Test
    void aNodeThatOnlySendsHeartbeatsIsLeftOnceAnotherHasAcceptedTheLogin() {
        Socket a = session();
        send("one");
        nodes.pass(6000, a);
        assertEquals(List.of(a), nodes.sockets);
        nodes.pass(250, a);
        assertFalse(a.closed);
        Socket b = logIn("b");
        assertTrue(a.aborted && b.take().startsWith("<resume"));
        b.send("<resumed" + SM + " h='0'/>");
        assertTrue(b.take().contains("'one'"));
    }

    @Test
    void aStalledNodeThatCatchesUpKeepsTheSession() {
        Socket a = session();
        send("one");
        nodes.pass(6250, a);
        a.send("<a" + SM + " h='" + link.output.added() + "'/>");
        assertTrue(logIn("b").closed);
        assertFalse(a.closed);
    }

    @Test
    void aLostConnectionIsReplacedAtOnce() {
        session().link.closed("reset", false);
        assertTrue(logIn("b").take().startsWith("<resume"));
    }

    @Test
    void aSessionThatAnAbandonedAttemptTakesIsResumedAgain() {
        session().link.closed("reset", false);
        logIn("b").link.closed("reset", false);
        Socket c = logIn("c");
        c.send("<resumed" + SM + " h='0'/>");
        nodes.pass(1000, c);
        c.send(ScriptedNodes.streamError("conflict"));
        assertEquals(List.of(), nodes.events);

        Socket a = logIn("a");
        assertTrue(a.take().startsWith("<resume"));
        a.send("<resumed" + SM + " h='0'/>" + ScriptedNodes.streamError("conflict"));
        assertEquals(List.of("failed: conflict"), nodes.events);
    }

    @Test
    void aBindingThatItsNodeDidNotFinishIsRepeated() {
        Socket a = logIn("a");
        bind();
        a.send("<iq type='result' id='bind'/>");
        a.link.closed("reset", false);
        assertTrue(logIn("b").take().contains("<bind"));
        assertEquals(List.of("authenticated"), nodes.events);
    }

    @Test
    void aSessionThatCannotBeResumedIsNotReplacedSilently() {
        session().link.closed("reset", false);
        logIn("b").send("<failed" + SM + "/>");
        assertEquals(List.of("failed: reset"), nodes.events);
    }

    @Test
    void aWrongPasswordIsReportedButAnOverloadedNodeIsSkipped() {
        receivePassword("a").send(saslFailure("temporary-auth-failure"));
        receivePassword("b").send(saslFailure("not-authorized"));
        assertEquals(List.of("refused"), nodes.events);
    }

    @Test
    void aPasswordThatWasChangedDuringAFailoverEndsTheLink() {
        session().link.closed("reset", false);
        receivePassword("b").send(saslFailure("not-authorized"));
        assertEquals(List.of("failed: not-authorized"), nodes.events);
    }

    @Test
    void aRefusalFromOutsideTheClusterDoesNotEndTheSession() {
        session().link.closed("reset", false);
        nodes.socket("b").isMember = false;
        receivePassword("b").send(saslFailure("not-authorized"));
        assertTrue(logIn("c").take().startsWith("<resume"));
        assertEquals(List.of(), nodes.events);
    }

    @Test
    void theEndOfTheStreamReportsOnlyTheDeliveredStanzas() {
        Socket a = session();
        send("one");
        a.send("<message id='in'/>");
        link.finish(true);
        a.take();
        a.send("<message id='late'/><a" + SM + " h='1'/>");
        assertEquals("<a" + SM + " h='1'/></stream:stream>", a.take());
        assertEquals(List.of("in"), nodes.events);
    }

    @Test
    void aMessageIsAcknowledgedWhenTheProgramHasConfirmedItOrTheSessionResumes() {
        Socket a = session();
        UnconfirmedMessages messages = new UnconfirmedMessages();
        nodes.onReceived = stanza -> messages.add(stanza, link.delivering(), Long.parseLong(stanza.id()), 1 << 20);
        a.send("<message from='bob@example.com' id='1'/><message from='bob@example.com' id='2'/><r" + SM + "/>");
        assertEquals("", a.take());
        nodes.pass(250, a);
        assertTrue(a.take().contains("<a" + SM + " h='0'/>"));

        a.send("<r" + SM + "/>");
        messages.confirm(1);
        link.onConfirmed();
        assertEquals("<a" + SM + " h='1'/>", a.take());

        nodes.pass(3750);
        Socket c = logIn("c");
        assertTrue(c.take().contains(" h='2'"));
        c.send("<resumed" + SM + " h='0'/><r" + SM + "/>");
        assertTrue(c.take().endsWith("<a" + SM + " h='2'/>"));
    }
}
