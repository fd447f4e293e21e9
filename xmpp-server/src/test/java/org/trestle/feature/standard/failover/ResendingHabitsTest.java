package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;

/** After a failover, each stanza arrives once on every path, whether the server replays it or a connector resends it. */
@Tag("slow")
@Tag("selection")
final class ResendingHabitsTest extends ArchiveFixture {
    private enum Path {
        DIRECT(Message.Type.HEADLINE, BOB + "/b"),
        ARCHIVED(Message.Type.CHAT, BOB),
        OFFLINE(Message.Type.CHAT, BOB),
        ROOM(Message.Type.GROUPCHAT, RoomClients.ROOM),
        COMPONENT(Message.Type.HEADLINE, "cb1.trestle.test");

        final Message.Type type;
        final String to;

        Path(Message.Type type, String to) {
            this.type = type;
            this.to = to;
        }

        /** Sends one message for each letter. */
        void send(Peer from, String letters) {
            letters.chars().forEach(each -> RoomFixture.sends(from, type, to, "<body>" + (char) each + "</body>"));
        }
    }

    static Stream<Arguments> habits() {
        return Stream.of(Path.values()).flatMap(path -> Stream.of(Arguments.of(path, true), Arguments.of(path, false)));
    }

    @ParameterizedTest
    @MethodSource("habits")
    void onlyTheSameStanzaIsADuplicate(Path path, boolean isReplayed) throws Exception {
        Peer recipient = path == Path.COMPONENT ? cluster.node(1).component("cb1") : bob;
        if (path == Path.ROOM) {
            RoomClients.joinAll(alice, bob, cluster.node(2).client("carol", "c"));
        } else if (path == Path.OFFLINE) {
            bobLeaves();
        }
        String id = isReplayed ? enabled(alice) : enabledAsConnector(alice);
        cluster.timers.advance(Duration.ofSeconds(1)); // This confirms Alice's presence, for which the log would wait.
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        path.send(alice, "abc");
        if (path == Path.OFFLINE) {
            TestCluster.awaitCondition(
                    "the messages are stored",
                    () -> cluster.node(1).tables.rows(OFFLINE).size() == 3);
        } else {
            expect(recipient, "abc");
        }
        loseNode(0);

        Peer again = resumed(alice, 2, id, 0, isReplayed ? 3 : 0);
        path.send(again, isReplayed ? "" : "abc");
        path.send(again, "xaz");

        if (path == Path.OFFLINE) {
            assertEquals(6, TestCluster.await(again.safe()));
            recipient = cluster.node(1).client("bob", "b");
            recipient.ignoresPresence = true;
            expect(recipient.send(Presence.of(Presence.Type.AVAILABLE, null, null)), "abc");
        }
        expect(recipient, "xaz");
    }

    @Test
    void aStanzaHasNoEffectBeforeTheStandbyCanRecognizeIt() throws Exception {
        String id = enabled(alice);
        cluster.settle();
        cluster.node(0).dropsFrames = FrameType::isReplication;
        Path.DIRECT.send(alice, "a");
        loseNode(0);

        Path.DIRECT.send(resumed(alice, 2, id, 0, 0), "ax");

        expect(bob, "ax");
    }

    @Test
    void aFencedNodeDoesNotRepeatWhatTheNextNodeHasReplayed() throws Exception {
        String id = enabled(alice);
        Peer carol = cluster.node(2).client("carol", "c");
        TestCluster.Node fenced = cluster.node(0);
        cluster.settle();
        cluster.node(2).cutOff = true;
        alice.message(Message.Type.HEADLINE, carol.jid.toString(), "a");
        cluster.settle();
        cluster.node(2).cutOff = false;
        cluster.declareLost(fenced);
        resumed(alice, 1, id, 0, 1).message(Message.Type.HEADLINE, carol.jid.toString(), "x");
        expect(carol, "ax");

        fenced.lanes.get(0).execute(() -> fenced.onReturned(cluster.node(2).id));

        cluster.settle();
        carol.expectNothing();
    }

    @Test
    void aClientThatMovesDoesNotOvertakeItsPendingCommit() throws Exception {
        String id = enabled(alice);
        TestCluster.Node previous = cluster.node(0);
        cluster.log().stall(previous.id);
        Path.ARCHIVED.send(alice, "a");
        TestCluster.awaitCondition("the commit waits", () -> cluster.log().held(previous.id) > 0);
        Path.DIRECT.send(resumed(alice, 2, id, 0, 1), "x");
        cluster.log().release(previous.id);
        expect(bob, "ax");
        bob.expectNothing();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommitThatFailsDuringAPauseIsFinishedByTheSessionsOwner(boolean keepsLease) throws Exception {
        String id = enabled(alice);
        TestCluster.Node paused = cluster.node(0);
        cluster.log().stall(paused.id);
        Path.ARCHIVED.send(alice, "a");
        TestCluster.awaitCondition("the commit waits", () -> cluster.log().held(paused.id) > 0);
        paused.leaseDecision = new CompletableFuture<>();
        cluster.log().failHeld(paused.id);
        cluster.settle();
        assertNull(alice.next());
        if (keepsLease) {
            paused.leaseDecision.complete(null);
            cluster.timers.advance(Duration.ofMillis(100));
        } else {
            paused.serve(false);
            paused.leaseDecision.complete(null);
            loseNode(0);
            resumed(alice, 2, id, 0, 1);
        }
        expect(bob, "a");
    }

    private static void expect(Peer recipient, String letters) throws Exception {
        for (int i = 0; i < letters.length(); i++) {
            recipient.expectMessage(letters.substring(i, i + 1));
        }
    }
}
