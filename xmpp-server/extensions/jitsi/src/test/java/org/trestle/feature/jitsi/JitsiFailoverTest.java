package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.until;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/**
 * A call survives the loss of any node. The first node has the focus, the second has the bridge, and each has one of
 * three participants.
 */
final class JitsiFailoverTest {
    private static final int NODES = 3;
    private static final Jid BREWERY = Jid.of("jvbbrewery@internal.auth." + Conference.DOMAIN);

    /** A member of the call, identified by its occupant JID and its session ID. */
    private record Party(Peer peer, int node, Jid address, String id) {
        static Party of(Peer peer, int node, String address) throws Exception {
            peer.drained();
            return new Party(peer, node, Jid.of(address), Objects.requireNonNull(peer.enable(true, 0)));
        }

        Peer without(int lost, TestCluster cluster) throws Exception {
            if (node != lost) {
                return peer;
            }
            Peer fresh = new Peer(cluster.loop(), (BareJid) peer.jid.bare());
            assertInstanceOf(ResumeResult.Resumed.class, peer.resume(cluster.node((lost + 1) % NODES), fresh, id, 0));
            return fresh;
        }
    }

    /** Sets up the call and returns all parties except the focus. */
    private static List<Party> call(Conference meet) throws Exception {
        Peer bridge = meet.serviceAccount(1, "jvb");
        until(enter(meet.focus, BREWERY, "focus"), BREWERY + "/focus");
        until(enter(bridge, BREWERY, "one"), BREWERY + "/one");
        Peer[] participants = {
            meet.participant(0, "standup"), meet.participant(1, "standup"), meet.participant(2, "standup")
        };
        meet.meet("standup", participants);
        List<Party> all = new ArrayList<>(List.of(Party.of(bridge, 1, BREWERY + "/one")));
        for (int node = 0; node < NODES; node++) {
            all.add(Party.of(participants[node], node, Conference.room("standup") + "/" + nick(participants[node])));
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void nobodyLeavesAndTheFocusIsAnsweredByAll(int lost) throws Exception {
        try (Conference meet = new Conference(new TestCluster(NODES).withReplication())) {
            List<Party> others = call(meet);
            Party before = Party.of(meet.focus, 0, BREWERY + "/focus");
            meet.cluster.settle();
            meet.cluster.kill(meet.cluster.node(lost));
            meet.cluster.declareLost(meet.cluster.node(lost));
            Peer focus = before.without(lost, meet.cluster);
            for (Party each : others) {
                focus.send(Iq.of(
                        Iq.Type.GET,
                        null,
                        each.address(),
                        "there",
                        Element.of("ping", "urn:xmpp:ping").build()));
                Peer back = each.without(lost, meet.cluster);
                Iq asked = assertInstanceOf(Iq.class, back.expect());
                back.send(asked.result());
                Iq answer = assertInstanceOf(Iq.class, focus.expect());
                assertEquals(Iq.Type.RESULT, answer.type());
                assertEquals(each.address(), answer.from());
            }
            focus.expectNothing();
        }
    }

    /** Jicofo fails its pending requests at any disconnection, and drops a bridge whose request has failed. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDrainWaitsForThePendingRequestsOfTheFocus(boolean answered) throws Exception {
        try (Conference meet = new Conference(new TestCluster(NODES).withReplication())) {
            Party bridge = call(meet).get(0);
            Party.of(meet.focus, 0, BREWERY + "/focus");
            Iq request = askBridge(meet, bridge, "first");
            meet.cluster.node(0).drain(StreamDrainerFixture.OTHERS);
            pass(meet, 3);
            assertFalse(meet.focus.isEnded());
            if (answered) {
                bridge.peer().send(request.result());
                meet.focus.expectIq(Iq.Type.RESULT, "first");
                pass(meet, 1);
            } else {
                // A focus that always has a request pending delays the drain only for a limited time.
                for (int second = 3; second < 19; second += 4) {
                    askBridge(meet, bridge, "at " + second);
                    pass(meet, 4);
                }
                assertFalse(meet.focus.isEnded());
                askBridge(meet, bridge, "last");
                pass(meet, 2);
            }
            assertTrue(meet.focus.isEnded());
        }
    }

    @Test
    void aDrainDoesNotWaitForAFocusBehindAConnector() throws Exception {
        try (Conference meet = new Conference(new TestCluster(NODES).withReplication())) {
            Party bridge = call(meet).get(0);
            Party.of(meet.focus, 0, BREWERY + "/focus");
            new FakeConnector("host", "link").carry(meet.focus);
            askBridge(meet, bridge, "first");
            meet.cluster.node(0).drain(StreamDrainerFixture.OTHERS);
            pass(meet, 1);
            assertTrue(meet.focus.isEnded());
        }
    }

    @Test
    void aDrainLetsAParticipantWhoHasJustLoggedInEnableResumption() throws Exception {
        try (Conference meet = new Conference(new TestCluster(NODES).withReplication())) {
            Peer newcomer = meet.participant(1, "standup");
            meet.cluster.node(1).drain(StreamDrainerFixture.OTHERS);
            pass(meet, 1);
            assertFalse(newcomer.isEnded());
            pass(meet, 8);
            assertTrue(newcomer.isEnded());
        }
    }

    private static Iq askBridge(Conference meet, Party bridge, String id) throws Exception {
        meet.focus.send(Iq.of(
                Iq.Type.GET,
                null,
                bridge.address(),
                id,
                Element.of("conference-modify", "jitsi:colibri2").build()));
        return bridge.peer().expectIq(Iq.Type.GET, id);
    }

    private static void pass(Conference meet, int seconds) throws Exception {
        for (int step = 0; step < 4 * seconds; step++) {
            meet.cluster.timers.advance(Duration.ofMillis(250));
            meet.cluster.settle();
        }
    }
}
