package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Order, duplicates and resumption when the quorum is lost, when two nodes fail, and when a commit arrives late. */
@Tag("slow")
@Tag("selection")
final class QuorumLossTest extends ReplicatedClusterFixture {
    private static final String ALICE = "alice@trestle.test";

    /** Joins both users to the room and returns alice's resumption ID. */
    private String meet() throws Exception {
        for (Peer peer : List.of(bob, alice)) {
            RoomClients.enter(peer, peer.jid.local());
            cluster.settle();
            while (!(peer.expect() instanceof Message)) {
                // The subject ends the join.
            }
            if (peer == bob) {
                RoomClients.configure(bob);
            }
        }
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        return resumable();
    }

    private String resumable() throws Exception {
        String id = enabled(alice);
        cluster.settle();
        return id;
    }

    private static Message groupchat(String text) {
        return new Message(Message.Type.GROUPCHAT, Jid.of(ROOM), null, text, null, Peer.body(text));
    }

    private static Presence status(String text) {
        return Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(ROOM + "/alice"),
                Element.of("status", Namespaces.CLIENT).text(text).build());
    }

    private static Iq set(String id, String xml) {
        return Iq.of(Iq.Type.SET, null, null, id, Element.parse(xml));
    }

    private void await(BooleanSupplier condition) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        do {
            assertTrue(System.nanoTime() < end, "the condition did not become true");
            cluster.settle();
        } while (!condition.getAsBoolean());
    }

    /** Alice's node loses its quorum with these stanzas unfinished, and is fenced before their commits time out. */
    private void sendWithoutQuorum(List<? extends Stanza> stanzas) throws Exception {
        TestCluster.Node node = cluster.node(0);
        cluster.log().stall(node.id);
        stanzas.forEach(alice::send);
        await(() -> cluster.log().held(node.id) > 0);
        cluster.settle();
        node.serve(false);
        cluster.settle();
        cluster.log().timeOut(node.id);
        cluster.settle();
    }

    private void quorumReturns() throws Exception {
        cluster.log().release(cluster.node(0).id);
        cluster.node(0).recover();
    }

    /** Everything that the peer receives up to the room message "end", as bodies, statuses and errors. */
    private static List<String> transcript(Peer peer) throws Exception {
        List<String> lines = new ArrayList<>();
        while (true) {
            Stanza stanza = peer.expect();
            Element text = stanza.child(stanza instanceof Message ? "body" : "status", Namespaces.CLIENT);
            if (text != null && text.text().equals("end")) {
                return lines;
            }
            lines.add(stanza.isError() ? "error" : text == null ? stanza.toString() : text.text());
        }
    }

    private void addAccount(String jid) throws Exception {
        cluster.node(1)
                .accounts
                .add(jid, "secret", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void roomMessagesKeepTheirOrderWhenCommitsTimeOut(int resumesOn) throws Exception {
        String id = meet();
        List<Stanza> sent = List.of(groupchat("1"), groupchat("2"), status("muted"), groupchat("3"));
        sendWithoutQuorum(sent);
        quorumReturns();

        Peer again = resumed(alice, resumesOn, id, 0, 4);
        again.send(groupchat("end"));

        assertEquals(List.of("1", "2", "muted", "3"), transcript(bob));
        assertEquals(List.of("1", "2", "muted", "3"), transcript(again));
    }

    @Test
    void aCommitOfALostNodeHasNoEffectAfterItsClientHasResumed() throws Exception {
        String id = meet();
        Element x = RoomClients.x();
        Jid other = Jid.of("other@conference.trestle.test/alice");
        Presence join = Presence.of(Presence.Type.AVAILABLE, null, other, x);
        sendWithoutQuorum(List.of(join));
        cluster.cutOff(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        Peer again = resumed(alice, 2, id, 0, 1);
        again.send(Presence.of(Presence.Type.UNAVAILABLE, null, other)).send(groupchat("end"));
        transcript(again);

        cluster.log().cut(cluster.node(0).id, false);
        cluster.log().release(cluster.node(0).id);

        cluster.settle();
        again.expectNothing();
    }

    @Test
    void aRetriedPresenceDoesNotReplaceALaterOneAfterATransfer() throws Exception {
        String id = meet();
        cluster.log().stall(cluster.node(0).id);
        alice.send(status("old"));
        await(() -> cluster.log().held(cluster.node(0).id) > 0);
        Peer again = resumed(alice, 2, id, 0, 1).send(status("new")).send(groupchat("end"));
        assertEquals(List.of("old", "new"), transcript(bob));

        cluster.log().release(cluster.node(0).id);

        cluster.settle();
        again.send(groupchat("end"));
        assertEquals(List.of(), transcript(bob));
    }

    @Test
    void offlineMessagesAreStoredOnceAndInOrder() throws Exception {
        addAccount("carol@trestle.test");
        String id = resumable();
        List<Message> sent = List.of("1", "2", "3").stream()
                .map(text ->
                        new Message(Message.Type.CHAT, Jid.of("carol@trestle.test"), null, text, null, Peer.body(text)))
                .toList();
        sendWithoutQuorum(sent);
        quorumReturns();
        Peer again = resumed(alice, 2, id, 0, 3);
        again.chat(Jid.of("carol@trestle.test"), "end");
        again.expectNothing();

        Peer carol = cluster.node(1).client("carol", "c").available(0);

        assertEquals(List.of("1", "2", "3"), transcript(carol));
    }

    @Test
    void rosterChangesThatWereNotCommittedAreReplayedInTheirOrder() throws Exception {
        addAccount(ALICE);
        String id = resumable();
        List<Iq> sent = List.of("first", "second", "third").stream()
                .map(name -> set(
                        name,
                        "<query xmlns='jabber:iq:roster'><item jid='bob@trestle.test' name='" + name + "'/></query>"))
                .toList();
        sendWithoutQuorum(sent);
        quorumReturns();

        Peer again = resumed(alice, 2, id, 0, 3);

        for (Iq each : sent) {
            again.expectIq(Iq.Type.RESULT, each.id());
        }
        again.send(Iq.of(
                Iq.Type.GET,
                null,
                null,
                "get",
                Element.of("query", "jabber:iq:roster").build()));
        assertTrue(again.expectIq(Iq.Type.RESULT, "get").content().xml().contains("third"));
    }

    @Test
    void aPresenceThatWasNotCommittedIsReplayed() throws Exception {
        String id = resumable();
        sendWithoutQuorum(List.of(Presence.of(Presence.Type.AVAILABLE, null, null)));
        quorumReturns();

        resumed(alice, 2, id, 0, 1).expectPresence(Presence.Type.AVAILABLE, alice.jid);
    }

    @Test
    void anUnblockDoesNotOvertakeTheBlockBeforeIt() throws Exception {
        addAccount(ALICE);
        cluster.log().stall(cluster.node(0).id);
        for (String verb : List.of("block", "unblock")) {
            alice.send(
                    set(verb, "<" + verb + " xmlns='urn:xmpp:blocking'><item jid='bob@trestle.test'/></" + verb + ">"));
        }
        cluster.settle();

        cluster.log().release(cluster.node(0).id);

        alice.expectIq(Iq.Type.RESULT, "block");
        alice.expectIq(Iq.Type.RESULT, "unblock");
        bob.chat(alice.jid, "not blocked");
        alice.expectMessage("not blocked");
    }

    /** Node 0 survives. Its first standby is node 1; the second victim is declared lost before or after node 0 recovers. */
    @ParameterizedTest
    @CsvSource({"1,true,0", "1,false,0", "2,true,0", "2,false,0", "1,true,3", "2,false,3"})
    void theSurvivorOfTwoFailuresKeepsItsSessions(int first, boolean lostBeforeRecovery, int resumesOn)
            throws Exception {
        TestCluster.Node survivor = cluster.node(0);
        Peer carol = survivor.client("carol", "c");
        Peer dave = survivor.client("dave", "d");
        String carols = enabled(carol);
        String id = meet();
        loseNode(first);
        cluster.settle();
        TestCluster.Node second = cluster.node(3 - first);
        cluster.kill(second);
        survivor.standbyAcksBlocked = true;
        survivor.client("erin", "e").chat(alice.jid, "withheld");
        cluster.settle();
        survivor.serve(false);
        cluster.settle();
        survivor.standbyAcksBlocked = false;

        cluster.addNode();
        if (lostBeforeRecovery) {
            cluster.declareLost(second);
        }
        survivor.recover();
        if (!lostBeforeRecovery) {
            cluster.declareLost(second);
        }

        Peer again = new Peer(cluster.loop(), BareJid.of(ALICE));
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(cluster.node(resumesOn), again, id, 0));
        again.send(groupchat("end"));
        assertEquals(1, transcript(again).stream().filter("withheld"::equals).count());
        assertNull(survivor.directory.binding("dave@trestle.test", "d"), dave + " cannot be resumed");
        cluster.timers.advance(Duration.ofSeconds(11));
        await(() -> !survivor.directory.binding("carol@trestle.test", "c").waiting());
        assertInstanceOf(ResumeResult.Resumed.class, asTimePasses(resuming(carol, carols, 0)));
    }

    @Test
    void aNodeThatIsFencedWithoutAStandbyKeepsItsSessions() throws Exception {
        String id = meet();
        loseNode(1);
        loseNode(2);
        sendWithoutQuorum(List.of(groupchat("1"), groupchat("2")));
        quorumReturns();

        Peer again = resumed(alice, 0, id, 0, 2).send(groupchat("end"));

        assertEquals(
                List.of("1", "2"),
                transcript(again).stream().filter(line -> line.length() == 1).toList());
    }

    @Test
    void aNodeThatHasRestartedDoesNotRepeatRoomMessagesThatItReplays() throws Exception {
        String id = meet();
        cluster.node(0).barriersBlocked = true;
        alice.send(groupchat("1")).send(groupchat("2"));
        bob.expectMessage("1");
        bob.expectMessage("2");
        loseNode(0);
        cluster.addNode();

        Peer again = resumed(alice, 3, id, 0, 2);
        again.send(groupchat("3")).send(groupchat("end"));

        assertEquals(List.of("1", "2", "3"), transcript(again));
        assertEquals(List.of("3"), transcript(bob));
    }

    private FutureTask<ResumeResult> resuming(Peer peer, String id, int node) {
        FutureTask<ResumeResult> result = new FutureTask<>(
                () -> peer.resume(cluster.node(node), new Peer(cluster.loop(), (BareJid) peer.jid.bare()), id, 0));
        new Thread(result).start();
        return result;
    }

    private ResumeResult asTimePasses(FutureTask<ResumeResult> result) throws Exception {
        await(() -> {
            cluster.timers.advance(Duration.ofMillis(200));
            return result.isDone();
        });
        return result.get();
    }

    /** The sequence that ended the Jitsi focus's session: its node is killed, and the quorum is lost while it resumes. */
    @Test
    void aMoveThatCommitsAfterItsTimeoutDoesNotEndTheSession() throws Exception {
        String id = meet();
        loseNode(0);
        TestCluster.Node next = cluster.node(2);
        cluster.settle();
        cluster.log().stall(next.id);
        FutureTask<ResumeResult> first = resuming(alice, id, 2);
        await(() -> cluster.log().held(next.id) > 0);
        next.serve(false);
        cluster.log().timeOut(next.id);
        assertInstanceOf(ResumeResult.NotNow.class, first.get());

        cluster.log().release(next.id);
        cluster.settle();
        next.recover();

        resumed(alice, 1, id, 0, 0).send(groupchat("end"));
        assertEquals(List.of(), transcript(bob));
    }

    @Test
    void aNodeThatIsFencedWhileItFetchesTheReplicaKeepsTheSession() throws Exception {
        String id = meet();
        loseNode(0);
        TestCluster.Node standby = cluster.node(1);
        TestCluster.Node next = cluster.node(2);
        Function<byte[], CompletionStage<byte[]>> answer = standby.answers.get("session-copy");
        CompletableFuture<byte[]> asked = new CompletableFuture<>();
        CompletableFuture<byte[]> unreachable = new CompletableFuture<>();
        for (String subject : List.of("session-copy", "session-copies")) {
            standby.answers.put(subject, question -> {
                asked.complete(question);
                return unreachable;
            });
        }
        FutureTask<ResumeResult> first = resuming(alice, id, 2);
        await(asked::isDone);
        next.serve(false);
        cluster.settle();
        unreachable.completeExceptionally(new IllegalStateException("the link is down"));
        cluster.settle();

        standby.answers.put("session-copy", answer);
        next.recover();
        cluster.timers.advance(Duration.ofSeconds(1));

        assertInstanceOf(ResumeResult.NotNow.class, first.get());
        resumed(alice, 2, id, 0, 0).send(groupchat("end"));
        assertEquals(List.of(), transcript(bob));
    }

    @Test
    void aClientIsAskedToRetryWhileItsNodeIsNeitherReachableNorDeclaredLost() throws Exception {
        String id = resumable();
        cluster.kill(cluster.node(0));

        assertInstanceOf(ResumeResult.NotNow.class, asTimePasses(resuming(alice, id, 2)));

        cluster.declareLost(cluster.node(0));
        resumed(alice, 2, id, 0, 0);
    }

    /** A client that gives up on a slow resumption and retries must not be resumed concurrently with the first attempt. */
    @Test
    void aSecondAttemptToResumeRunsOnTheEventLoopOfTheSession() throws Exception {
        String id = resumable();
        loseNode(0);
        cluster.settle();
        TestCluster.Node next = cluster.node(2);
        EventLoop loop = cluster.loop();
        cluster.log().stall(next.id);
        Peer abandoned = new Peer(loop, BareJid.of(ALICE));
        FutureTask<ResumeResult> first = new FutureTask<>(() -> alice.resume(next, abandoned, id, 0));
        FutureTask<ResumeResult> second =
                new FutureTask<>(() -> alice.resume(next, new Peer(loop, BareJid.of(ALICE)), id, 0));
        for (FutureTask<ResumeResult> attempt : List.of(first, second)) {
            Thread client = new Thread(attempt);
            client.start();
            await(() -> client.getState() == Thread.State.TIMED_WAITING);
            cluster.settle();
        }
        cluster.log().release(next.id);
        assertInstanceOf(ResumeResult.Resumed.class, first.get());

        CompletableFuture<Void> busy = new CompletableFuture<>();
        TestEventLoops.block(loop, busy);
        cluster.timers.advance(Duration.ofMillis(50));
        boolean replacedWhileLoopWasBusy = abandoned.isEnded();
        busy.complete(null);

        assertFalse(replacedWhileLoopWasBusy);
        assertInstanceOf(ResumeResult.Resumed.class, second.get());
    }

    @Test
    void aQueuedPresenceOfAnEndedSessionDoesNotDisplaceTheNextSession() throws Exception {
        meet();
        cluster.log().stall(cluster.node(0).id);
        alice.send(status("1")).send(status("2"));
        await(() -> cluster.log().held(cluster.node(0).id) > 0);
        Peer next = cluster.node(2).client("alice", "a");
        RoomClients.enter(next, "alice");
        next.send(groupchat("end"));
        transcript(next);

        cluster.log().release(cluster.node(0).id);
        cluster.settle();

        bob.send(groupchat("still here"));
        next.expectMessage("still here");
    }
}
