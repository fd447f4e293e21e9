package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.link.ProgramMonitor.Proof;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;

final class ProgramMonitorTest implements ProgramMonitor.Program {
    private static final DomainJid BRIDGE = DomainJid.of("cb1.example.com");
    private static final Jid USER = Jid.of("bob@example.com/desk");

    private final ScriptedNodes nodes = new ScriptedNodes();
    private final ComponentLink link =
            new ComponentLink(nodes.environment(ScriptedNodes.GIVE_UP_AFTER), BRIDGE, "secret", false, nodes);
    private final ProgramMonitor monitor = new ProgramMonitor(link, BRIDGE, this);
    private final Deque<Stanza> unread = new ArrayDeque<>();
    private final List<Boolean> proofs = new ArrayList<>();
    private ScriptedNodes.Socket node;
    private boolean isThrottled;

    @Override
    public void ping(Iq request) {
        unread.add(request);
    }

    @Override
    public boolean isThrottled() {
        return isThrottled;
    }

    @Override
    public void onProof(boolean hasSucceeded) {
        proofs.add(hasSucceeded);
    }

    private void start(Proof proof) {
        link.start();
        node = nodes.socket("a");
        node.link.connected();
        node.send(
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' id='1'>"
                        + ConnectorProtocol.STANDBY + "<handshake connector='1' lease='1'/>");
        monitor.start(proof);
    }

    private void startAnswering() {
        start(Proof.NONE);
        nodes.pass(1000, node);
        answerPings();
    }

    private void answerPings() {
        while (unread.peek() instanceof Iq ping) {
            unread.remove();
            assertTrue(monitor.consumes(ping.result()));
        }
    }

    private void assertNeverReportedAsHung() {
        assertEquals(ProgramState.WORKING, monitor.state());
        assertFalse(node.take().contains("unresponsive"));
    }

    @Test
    void aProgramThatOnlyTalksIsReportedUntilItAnswersAgain() {
        startAnswering();
        for (int second = 0; second < 14; second++) {
            assertNeverReportedAsHung();
            assertFalse(monitor.consumes(Message.of(Message.Type.HEADLINE, BRIDGE, USER)));
            nodes.pass(1000, node);
        }
        assertTrue(node.take().contains("unresponsive"));
        answerPings();
        nodes.pass(1000, node);
        assertTrue(node.take().contains("working"));
    }

    @Test
    void aProgramThatHasNeverAnsweredIsNotJudged() {
        start(Proof.NONE);
        nodes.pass(300_000, node);
        assertNeverReportedAsHung();
    }

    @Test
    void aProgramIsNotJudgedWhileItsAnswersAreLeftUnread() {
        startAnswering();
        nodes.pass(3000, node);
        isThrottled = true;
        nodes.pass(50_000, node);
        assertNeverReportedAsHung();
    }

    @Test
    void readingABacklogIsProgress() {
        workThroughBacklog(1000, () -> {});
    }

    @Test
    void slowRepliesAreProgress() {
        workThroughBacklog(10_000, () -> monitor.consumes(Message.of(Message.Type.CHAT, BRIDGE, USER)));
    }

    private void workThroughBacklog(int millisPerMessage, Runnable reply) {
        startAnswering();
        for (int i = 0; i < 100; i++) {
            unread.add(Message.of(Message.Type.CHAT, USER, BRIDGE));
            monitor.delivered(unread.getLast());
        }
        while (unread.poll() != null) {
            nodes.pass(millisPerMessage, node);
            reply.run();
            answerPings();
        }
        assertNeverReportedAsHung();
    }

    @Test
    void aPromotedProgramWorksOnlyAfterItsProof() {
        start(Proof.OWN_ADDRESS);
        nodes.pass(2000, node);
        assertEquals(ProgramState.STARTING, monitor.state());
        answerPings();
        nodes.pass(1000, node);
        assertEquals(List.of(true), proofs);
        assertNeverReportedAsHung();
    }

    @Test
    void aPromotedProgramThatStaysSilentFails() {
        start(Proof.STANZA);
        nodes.pass(10_000, node);
        assertEquals(List.of(false), proofs);
        assertFalse(node.take().contains("working"));
    }
}
