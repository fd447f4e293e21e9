package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.enters;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.feature.muc.RoomFixture.sends;
import static org.trestle.server.TestCluster.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.offline.OfflineFixture;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.stream.StreamError;

/** Tests the delivery of archived messages from the log: their order, calls, and failovers. */
@Tag("slow")
@Tag("selection")
final class ArchiveDeliveryTest extends ArchiveFixture {
    private static final String CALL = "xmlns='urn:xmpp:jingle-message:0' id='call'";
    private static final String NO_STORE = "<no-store xmlns='urn:xmpp:hints'/>";

    @Test
    void concurrentSendersAreDeliveredInTheOrderOfTheArchive() throws Exception {
        Peer phone = device(alice, 2, "phone", 0, false);
        for (int i = 0; i < 100; i++) {
            alice.chat(bob.jid, "a" + i);
            phone.chat(Jid.of(BOB), "b" + i);
        }
        List<String> delivered = new ArrayList<>();
        while (delivered.size() < 200) {
            delivered.add(idBy(BOB, bob.expect()));
        }
        assertEquals(delivered, archivedIds(bob));
    }

    @Test
    void laterStanzasWaitUntilTheRecipientsNodeHasAppliedTheMessage() throws Exception {
        enabled(alice);
        cluster.log().lag(cluster.node(1).id, true);
        alice.chat(bob.jid, "archived");
        chat(alice, bob.jid.toString(), "<body>direct</body>" + NO_STORE);
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        cluster.settle();
        assertNull(bob.next());
        assertEquals(1, alice.handled());

        cluster.log().lag(cluster.node(1).id, false);
        bob.expectMessage("archived");
        bob.expectMessage("direct");
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        assertEquals(3, await(alice.safe()));
    }

    @Test
    void anArchivedMessageWaitsUntilAnEarlierDirectOneHasArrived() throws Exception {
        cluster.node(0).barriersBlocked = true;
        int entries = cluster.log().size();
        chat(alice, bob.jid.toString(), "<body>direct</body>" + NO_STORE).chat(bob.jid, "archived");
        bob.expectMessage("direct");
        cluster.settle();
        assertEquals(entries, cluster.log().size());
    }

    @Test
    void anArchivedMessageWaitsForADirectOneThatIsBufferedDuringAFailover() throws Exception {
        String id = enabled(bob);
        loseNode(1);
        chat(alice, bob.jid.toString(), "<body>direct</body>" + NO_STORE).chat(bob.jid, "archived");
        cluster.settle();

        Peer resumed = resumed(bob, 2, id, 0, 0);
        resumed.expectMessage("direct");
        resumed.expectMessage("archived");
    }

    @Test
    void consecutiveMessagesDoNotWaitForEachOther() throws Exception {
        enters(alice, "alice");
        reads(alice.message(Message.Type.GROUPCHAT, RoomClients.ROOM, "unlocks"), "unlocks");
        cluster.log().stall(cluster.node(0).id);
        for (int i = 0; i < 10; i++) {
            alice.chat(bob.jid, "chat").message(Message.Type.GROUPCHAT, RoomClients.ROOM, "room");
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        while (cluster.log().held(cluster.node(0).id) < 20) {
            assertTrue(System.nanoTime() < deadline, "not all messages were submitted while the first was in flight");
            cluster.settle();
        }
        cluster.log().release(cluster.node(0).id);
    }

    @Test
    void theEndOfASessionDoesNotOvertakeItsMessages() throws Exception {
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        cluster.log().stall(cluster.node(0).id);
        alice.chat(bob.jid, "first");
        chat(alice, bob.jid.toString(), "<body>last</body>" + NO_STORE).closeStream();
        cluster.settle();
        cluster.log().release(cluster.node(0).id);
        bob.expectMessage("first");
        reads(bob, "last");
    }

    @Test
    void aMessageIsAcknowledgedOnlyAfterItsCommitAndRetriedAfterATimeout() throws Exception {
        enabled(alice);
        cluster.log().stall(cluster.node(0).id);
        CompletableFuture<Integer> acknowledged = alice.chat(bob.jid, "pending").safe();
        cluster.settle();
        assertFalse(acknowledged.isDone());
        assertNull(bob.next());

        alice.send(new Message(Message.Type.CHAT, bob.jid, null, "unsent", null, Peer.body("unsent")));
        while (cluster.log().held(cluster.node(0).id) < 2) {
            cluster.settle();
        }
        cluster.log().timeOut(cluster.node(0).id);
        cluster.settle();
        assertFalse(acknowledged.isDone());

        cluster.log().release(cluster.node(0).id);
        bob.expectMessage("pending");
        cluster.timers.advance(Duration.ofMillis(100));
        assertEquals(1, await(acknowledged));
        bob.expectMessage("unsent");
        alice.expectNothing();
        bob.expectNothing();
    }

    @Test
    void aMessageThatIsReplayedAfterAFailoverIsArchivedAndDeliveredOnce() throws Exception {
        String id = enabled(alice);
        cluster.timers.advance(ServerInternals.TICK); // Confirms the delivery of the initial presence.
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        loseNode(0);

        Peer resumed = resumed(alice, 2, id, 0, 1);
        resumed.chat(bob.jid, "2");
        bob.expectMessage("2");
        assertEquals("12.", found(bob, ""));
        assertEquals("12.", found(resumed, ""));

        resumed.closeStream();
        cluster.settle();
        assertEquals(1, cluster.node(1).tables.size("archive-senders"));
        cluster.node(1).leads = true;
        cluster.timers.advance(Duration.ofSeconds(31));
        assertEquals(0, cluster.node(1).tables.size("archive-senders"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWaitingStanzasOfADeletedAccountOrARevokedLoginAreDiscarded(boolean isDeleted) throws Exception {
        alice = cluster.node(0).client("alice", "later"); // The fixture's session is older than its account.

        cluster.log().stall(cluster.node(0).id);
        alice.chat(bob.jid, "committing");
        chat(alice, bob.jid.toString(), "<body>waiting</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
        TestCluster.awaitCondition(
                "the message is submitted", () -> cluster.log().held(cluster.node(0).id) > 0);

        Tables tables = cluster.node(1).tables;
        if (isDeleted) {
            await(tables.commit(Change.of().delete("users", ALICE).build()));
        } else {
            await(new CredentialRevocations(tables).revoke(ALICE, null));
        }
        alice.ended();
        cluster.log().release(cluster.node(0).id);

        bob.expectMessage("committing");
        cluster.settle();
        bob.expectNothing();
    }

    @Test
    void aMessageThatOnlyItsSenderArchivesIsNotRefusedAfterItsDelivery() throws Exception {
        new IqRequester(bob).result(Iq.Type.SET, BOB, "<prefs xmlns='" + MAM + "' default='never'/>");
        cluster.settle();
        failCommitOf("1");
        bob.expectMessage("1");
        alice.expectNothing();
        assertEquals("1.", found(alice, ""));
    }

    private void failCommitOf(String body) throws Exception {
        NodeId sending = cluster.node(0).id;
        cluster.log().stall(sending);
        alice.chat(bob.jid, body);
        TestCluster.awaitCondition(
                "the message is submitted", () -> cluster.log().held(sending) > 0);
        cluster.log().failHeld(sending);
    }

    @Test
    void theSequenceNumbersOfEndedSessionsAreDeletedWhileTheLeaderRunsNoXmpp() throws Exception {
        enabled(alice);
        enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        bob.chat(alice.jid, "2");
        alice.expectMessage("2");
        alice.closeStream();
        cluster.node(2).leads = true;
        cluster.node(2).internals().close("XMPP is disabled", false);
        cluster.node(2).internals().closeRouter(false);
        cluster.settle();
        assertEquals(2, cluster.node(1).tables.size("archive-senders"));

        cluster.timers.advance(Duration.ofSeconds(35));
        assertEquals(1, cluster.node(1).tables.rows("archive-senders", BOB).size());
        assertEquals(1, cluster.node(1).tables.size("archive-senders"));
    }

    @Test
    void theStandbySuppliesWhatTheRecipientsNodeNeverApplied() throws Exception {
        String id = enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.settle();
        cluster.kill(cluster.node(1));
        alice.chat(bob.jid, "2").expectNothing();
        cluster.declareLost(cluster.node(1));
        alice.chat(bob.jid, "3").expectNothing();

        Peer resumed = resumed(bob, 0, id, 1, 0);
        alice.chat(bob.jid, "4");
        assertEquals(List.of("2", "3", "4"), List.of(resumed.expectBody(), resumed.expectBody(), resumed.expectBody()));
        assertEquals("1234.", found(resumed, ""));
        assertEquals(0, cluster.node(0).tables.size(OFFLINE));
    }

    @Test
    void aMessageForASessionThatEndsWithItsNodeIsStoredOffline() throws Exception {
        alice.chat(bob.jid, "received");
        bob.expectMessage("received");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();
        cluster.kill(cluster.node(1));
        alice.chat(bob.jid, "in flight").expectNothing();
        cluster.declareLost(cluster.node(1));
        cluster.settle();

        Peer again = cluster.node(2).client("bob", "b").available(0);
        String id = idBy(BOB, again.expectMessage("in flight"));
        assertEquals(id, archivedIds(again).get(1));
    }

    @Test
    void theStandbyRedeliversAMessageWhoseSenderAndRecipientWereOnTheLostNode() throws Exception {
        Peer neighbor = device(alice, 1, "beside-bob", 0, false);
        neighbor.chat(bob.jid, "received");
        bob.expectMessage("received");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();
        bob.blockWrites();
        neighbor.chat(bob.jid, "in flight").expectNothing();
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        cluster.settle();

        Peer again = cluster.node(2).client("bob", "b").available(0);
        String id = idBy(BOB, again.expectMessage("in flight"));
        assertEquals(id, archivedIds(again).get(1));
    }

    @Test
    void aMessageForASessionThatIsReplacedBeforeItsNodeIsLostReachesTheNewSession() throws Exception {
        cluster.kill(cluster.node(1));
        alice.chat(bob.jid, "in flight").expectNothing();
        Peer again = cluster.node(2).client("bob", "b").available(0);
        cluster.declareLost(cluster.node(1));
        again.expectMessage("in flight");
        again.expectNothing();
    }

    @Test
    void aMessageThatAFencedNodeAppliesIsStoredOffline() throws Exception {
        TestCluster.Node fenced = cluster.node(1);
        cluster.log().cut(fenced.id, true);
        alice.chat(bob.jid, "in flight").expectNothing();
        cluster.log().lag(fenced.id, true);
        cluster.log().cut(fenced.id, false);
        cluster.log().stall(fenced.id);
        fenced.serve(false);
        cluster.settle();

        // The partition heals before the leader declares the node lost, so the node itself unbinds the ended session.
        cluster.log().lag(fenced.id, false);
        cluster.log().release(fenced.id);
        cluster.settle();
        assertEquals(List.of(), fenced.directory.bindings(BOB));

        // The sender's node asks for the applied index before it has learned of the new epoch.
        cluster.log().lag(cluster.node(0).id, true);
        fenced.recover();
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();
        cluster.log().lag(cluster.node(0).id, false);
        cluster.settle();

        Peer again = cluster.node(2).client("bob", "b").available(0);
        again.expectMessage("in flight");
        again.expectNothing();
    }

    @Test
    void aDeliveredMessageIsNotRoutedAgainWhenItsSessionEndsAndItsNodeStops() throws Exception {
        alice.chat(bob.jid, "received");
        bob.expectMessage("received");
        bobLeaves();
        loseNode(1);
        cluster.settle();
        cluster.node(2).client("bob", "b").available(0).expectNothing();
    }

    @Test
    void aMessageThatItsNodeAppliesLateIsNotRoutedAgainWhenThatNodeFails() throws Exception {
        cluster.log().lag(cluster.node(1).id, true);
        alice.chat(bob.jid, "received");
        cluster.settle();
        // The first request for a confirmation comes too early.
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();
        cluster.log().lag(cluster.node(1).id, false);
        bob.expectMessage("received");
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();

        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        cluster.settle();

        cluster.node(2).client("bob", "b").available(0).expectNothing();
    }

    @Test
    void aMessageWhoseRecipientLeavesBeforeTheCommitIsStoredOffline() throws Exception {
        cluster.log().stall(cluster.node(0).id);
        alice.chat(bob.jid, "late");
        cluster.settle();
        bobLeaves();
        cluster.log().release(cluster.node(0).id);
        alice.expectNothing();

        Peer again = cluster.node(2).client("bob", "b").available(0);
        assertEquals(List.of(idBy(BOB, again.expectMessage("late"))), archivedIds(again));
    }

    /** Lets Bob leave while a message is committed, and returns the node that holds the commit of its offline copy. */
    private NodeId holdLateOfflineCopy() throws Exception {
        NodeId sending = cluster.node(0).id;
        cluster.log().stall(sending);
        alice.chat(bob.jid, "late");
        TestCluster.awaitCondition(
                "the message is submitted", () -> cluster.log().held(sending) > 0);
        bobLeaves();
        Runnable apply = cluster.log().commitBeforeSubmitterApplies(sending);
        cluster.log().stall(sending);
        apply.run();
        TestCluster.awaitCondition("the copy is submitted", () -> cluster.log().held(sending) > 0);
        return sending;
    }

    @Test
    void aFailedCommitOfALateOfflineCopyIsRetried() throws Exception {
        cluster.log().failHeld(holdLateOfflineCopy());
        alice.expectNothing();

        cluster.node(2).client("bob", "b").available(0).expectMessage("late");
    }

    @Test
    void theSenderLearnsOfALateOfflineCopyThatCannotBeCommitted() throws Exception {
        NodeId sending = holdLateOfflineCopy();
        for (int attempt = 0; attempt < 3; attempt++) {
            TestCluster.awaitCondition(
                    "the copy is submitted", () -> cluster.log().held(sending) > 0);
            cluster.log().failFirst(sending, new ClusterUnavailableException("no leader"));
        }

        assertHas("may or may not have been delivered", alice.expect());
    }

    @Test
    void theStandbyCommitsTheLateOfflineCopyOfALostNode() throws Exception {
        holdLateOfflineCopy();
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        cluster.settle();

        cluster.node(2).client("bob", "b").available(0).expectMessage("late");
    }

    @Test
    void aLateOfflineCopyIsNotRetriedForADeletedAccount() throws Exception {
        NodeId sending = holdLateOfflineCopy();
        await(cluster.node(2).accounts.del(BOB.toString()));
        cluster.log().failHeld(sending);
        alice.expectNothing();

        assertEquals(List.of(), cluster.node(2).tables.rows(OfflineFixture.TABLE));
    }

    @Test
    void aNodeThatSkipsLogEntriesMakesItsUsersLogInAgain() throws Exception {
        alice.chat(bob.jid, "first");
        bob.expectMessage("first");
        TestCluster.Node node = cluster.node(1);
        Peer withoutArchive = node.client("visitor", "v");
        node.records.headReplaced(LatestStoreWritePosition.of(
                node.tables.get(LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY)));
        assertEquals(StreamError.Condition.RESET, bob.ended().condition());
        withoutArchive.expectNothing();
        alice.expectNothing();
    }

    @Test
    void aProposalRingsEveryDeviceUntilOneAnswers() throws Exception {
        Peer phone = device(bob, 2, "phone", -1, true).nonza("inactive");
        sends(alice, Message.Type.NORMAL, BOB, "<propose " + CALL + "/>");
        Stanza proposal = phone.expect();
        assertEquals(alice.jid, proposal.from());
        assertEquals(idBy(BOB, proposal), idBy(BOB, bob.expect()));

        sends(bob, Message.Type.NORMAL, alice.jid.toString(), "<proceed " + CALL + "/>");
        assertHas("<proceed ", alice.expect());
        assertHas("<proceed ", reads(phone, "<sent "));
        assertEquals(2, archivedIds(phone).size());
    }

    @Test
    void aProposalRingsEveryDeviceWithoutArchivesToo() throws Exception {
        await(ClusterWideSetting.ARCHIVES_OFF.set(cluster.node(0).tables, true));
        Peer phone = device(bob, 2, "phone", -1, true);
        sends(alice, Message.Type.NORMAL, BOB, "<propose " + CALL + "/>");
        assertEquals(alice.jid, phone.expect().from());
        assertHas("<propose ", bob.expect());
        sends(bob, Message.Type.NORMAL, alice.jid.toString(), "<reject " + CALL + "/>");
        assertHas("<sent ", phone.expect());
    }
}
