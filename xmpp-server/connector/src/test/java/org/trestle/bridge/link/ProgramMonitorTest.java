package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;

final class ProgramMonitorTest implements ProgramMonitor.Program {
    private static final DomainJid BRIDGE = DomainJid.of("cb1.example.com");
    private static final Jid USER = Jid.of("bob@example.com/desk");

    private final ScriptedNodes nodes = new ScriptedNodes();
    private final ComponentLink link = new ComponentLink(
            nodes.environment(ScriptedNodes.GIVE_UP_AFTER), BRIDGE, ScriptedNodes.SERVER, "secret", false, nodes);
    private final ProgramPolicy policy =
            new ProgramPolicy(() -> new ProgramPolicy.Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(12)));
    private final ProgramMonitor monitor = new ProgramMonitor(link, BRIDGE, policy, this);
    private final Deque<Stanza> unread = new ArrayDeque<>();
    private ScriptedNodes.Socket node;
    private boolean isThrottled;
    private boolean hasUnreadInput;

    @Override
    public void examineSocket(Consumer<Boolean> answer) {
        answer.accept(hasUnreadInput);
    }

    @Override
    public void ping(Iq request) {
        unread.add(request);
    }

    @Override
    public boolean isThrottled() {
        return isThrottled;
    }

    @Override
    public int maxUnconfirmedBytes() {
        return 1 << 20;
    }

    private void start() {
        link.start();
        node = nodes.socket("a");
        node.link.connected();
        node.send(
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' id='1'>"
                        + new StandbyAnswer(false, PingHabit.IGNORES).xml() + "<handshake connector='1' lease='1'/>");
        monitor.start();
    }

    private void startAnswering() {
        start();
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
    void aProgramThatAnswersItsFirstPingAtOnceIsReportedSo() {
        startAnswering();
        nodes.pass(1000, node);
        assertTrue(node.take().contains("answers_at_once"));
    }

    @Test
    void aProgramThatStartsSlowlyNeverCountsAsPrompt() {
        start();
        nodes.pass(3000, node);
        for (int second = 0; second < 10; second++) {
            answerPings();
            nodes.pass(1000, node);
        }
        String reports = node.take();
        assertTrue(reports.contains("answers"));
        assertFalse(reports.contains("answers_at_once"));
    }

    @Test
    void theFirstStanzaOfALateProgramDoesNotShowThatItIgnoresPings() {
        policy.expect(PingHabit.ANSWERS);
        start();
        nodes.pass(40_000, node);
        assertTrue(node.take().contains("unresponsive"));

        monitor.consumes(Message.of(Message.Type.HEADLINE, BRIDGE, USER));
        nodes.pass(11_000, node);
        assertFalse(node.take().contains("ignores"));
        nodes.pass(1000, node);
        assertTrue(node.take().contains("ignores"));
    }

    @Test
    void aProgramThatHasNeverAnsweredIsNotJudged() {
        start();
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

    @ParameterizedTest
    @ValueSource(ints = {1000, 2000, 10_000})
    void readingABacklogIsProgress(int millisPerMessage) {
        workThroughBacklog(millisPerMessage, () -> {});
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
    void resultsForOthersAreProgressWhenThePaceDrops() {
        startAnswering();
        deliver(40);
        for (int i = 0; unread.poll() != null; i++) {
            nodes.pass(i < 20 ? 0 : 10_000, node);
            monitor.consumes(Message.of(Message.Type.HEADLINE, BRIDGE, Jid.of("carol@example.com")));
            answerPings();
        }
        assertNeverReportedAsHung();
    }

    private void deliver(int count) {
        for (int i = 0; i < count; i++) {
            deliver(Message.Type.CHAT, BRIDGE, "m" + i);
        }
    }

    private void deliver(Message.Type type, Jid to, String id) {
        unread.add(new Message(type, to, USER, id, null, Payload.EMPTY));
        monitor.delivered(unread.getLast());
    }

    @Test
    void aProgramThatShouldAnswerHasTimeToStart() {
        policy.expect(PingHabit.ANSWERS);
        start();
        nodes.pass(29_000, node);
        assertEquals(ProgramState.STARTING, monitor.state());
        nodes.pass(2000, node);
        assertEquals(ProgramState.UNRESPONSIVE, monitor.state());
        monitor.stop();
        assertEquals(Duration.ofSeconds(60), policy.startTimeout());
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 400})
    void theTimeoutDoublesOnlyIfAPromotionFailsSoon(int workingSeconds) {
        startAnswering();
        for (int second = 0; second < workingSeconds; second++) {
            node.send("<iq type='result' id='sequence-" + link.output.added() + "'/>");
            nodes.pass(1000, node);
            answerPings();
        }
        nodes.pass(15_000, node);
        monitor.stop();
        assertEquals(workingSeconds == 10 ? 24 : 12, policy.responseTimeout().toSeconds());
    }

    @Test
    void onlyTheUnconfirmedMessagesAreReturned() {
        startAnswering();
        deliver(Message.Type.CHAT, BRIDGE, "read");
        unread.remove();
        answerPings();
        deliver(Message.Type.CHAT, BRIDGE, "chat");
        deliver(Message.Type.GROUPCHAT, Jid.of("call@cb1.example.com"), "to-call");
        deliver(Message.Type.GROUPCHAT, Jid.of("bot@cb1.example.com/r"), "from-room");
        deliver(Message.Type.HEADLINE, BRIDGE, "headline");
        deliver(Message.Type.ERROR, BRIDGE, "error");
        node.take();
        monitor.stop();
        assertEquals(
                List.of("chat", "to-call"),
                Pattern.compile("<message[^>]* id='([^']*)'")
                        .matcher(node.take())
                        .results()
                        .map(each -> each.group(1))
                        .toList());
    }

    @Test
    void theMessagesAreReturnedAtOnceIfAHungProgramHasFilledItsSocket() {
        startAnswering();
        deliver(1);
        link.reading(false);
        nodes.pass(11_000, node);
        assertFalse(node.take().contains("recipient-unavailable"));
        nodes.pass(2000, node);
        assertTrue(node.take().contains("recipient-unavailable"));
    }

    @Test
    void aProgramThatWorksOffAFullSocketKeepsItsStream() {
        startAnswering();
        link.reading(false);
        for (int second = 0; second < 120; second++) {
            nodes.pass(1000, node);
            answerPings();
        }
        assertTrue(link.isOpen());
    }

    @Test
    void theClusterLearnsWhichMessagesTheProgramHasNotConfirmed() {
        startAnswering();
        nodes.onReceived = monitor::delivered;
        String message = "<message from='" + USER + "' to='" + BRIDGE + "' type='chat'/>";
        node.send("<presence/>");
        answerPings();
        node.take();

        node.send(message + "<presence/>");
        assertTrue(node.take().contains("count='3' confirmed='1'/>"));
        answerPings();
        nodes.pass(250, node);
        assertTrue(node.take().contains("count='3'/>"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aProgramThatIgnoresPingsConfirmsByReading(boolean reads) {
        start();
        nodes.pass(40_000, node);
        nodes.onReceived = monitor::delivered;
        hasUnreadInput = !reads;
        node.send("<message from='" + USER + "' to='" + BRIDGE + "' type='chat' id='m'/>");
        assertTrue(node.take().contains("count='1' confirmed='0'/>"));

        nodes.pass(1500, node);
        assertEquals(reads, node.take().contains("count='1'/>"));
        monitor.stop();
        assertEquals(!reads, node.take().contains("id='m' type='error'"));
    }
}
