package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** No timer ends a session whose move takes long. Alice moves from the first node to the third, and the second has her replica. */
final class SlowMoveTest extends ReplicatedClusterFixture {
    private static final int LONGER_THAN_ALL_TIMERS_SECONDS = 70;

    private String id = "";

    @BeforeEach
    void queueMessage() throws Exception {
        id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.settle();
    }

    /** Lets the requests for a session's state time out, until the result is run. */
    private Runnable silence(int node) {
        var answers = cluster.node(node).answers;
        Map<String, Function<byte[], CompletionStage<byte[]>>> original = new HashMap<>(answers);
        for (String subject : List.of("session-copy", "session-copies", "session-replica")) {
            answers.put(subject, request -> CompletableFuture.failedFuture(new TimeoutException()));
        }
        return () -> answers.putAll(original);
    }

    private Peer newConnection() {
        return new Peer(cluster.loop(), (BareJid) alice.jid.bare());
    }

    private CompletableFuture<ResumeResult> beginMove(Peer connection) throws Exception {
        CompletableFuture<ResumeResult> attempt = alice.resuming(cluster.node(2), connection, id, 0);
        TestCluster.awaitCondition(
                "the session has moved",
                () -> cluster.node(2).directory.bindings(alice.jid.bare().toString()).stream()
                        .anyMatch(session -> session.node().equals(cluster.node(2).id)));
        return attempt;
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.settle();
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        cluster.settle();
    }

    private void assertResumes(CompletableFuture<ResumeResult> attempt, Peer connection) throws Exception {
        pass(2);
        assertInstanceOf(ResumeResult.Resumed.class, TestCluster.await(attempt));
        connection.expectMessage("1");
    }

    @Test
    void thePreviousNodeKeepsTheStateUntilItCanAnswer() throws Exception {
        Runnable answer = silence(0);
        Peer connection = newConnection();
        CompletableFuture<ResumeResult> attempt = beginMove(connection);
        pass(LONGER_THAN_ALL_TIMERS_SECONDS);
        assertFalse(attempt.isDone());
        answer.run();
        assertResumes(attempt, connection);
    }

    @Test
    void theStandbyKeepsTheReplicaUntilThePreviousNodeIsLost() throws Exception {
        silence(0);
        Peer connection = newConnection();
        CompletableFuture<ResumeResult> attempt = beginMove(connection);
        pass(LONGER_THAN_ALL_TIMERS_SECONDS);
        loseNode(0);
        assertResumes(attempt, connection);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSilentStandbyIsAskedAgain() throws Exception {
        silence(0);
        Runnable answer = silence(1);
        Peer connection = newConnection();
        CompletableFuture<ResumeResult> attempt = beginMove(connection);
        loseNode(0);
        pass(LONGER_THAN_ALL_TIMERS_SECONDS);
        answer.run();
        assertResumes(attempt, connection);
    }

    @Test
    void theSessionSurvivesItsNewNodeHoweverLongTheMoveHasTaken() throws Exception {
        Runnable answer = silence(0);
        beginMove(newConnection());
        pass(LONGER_THAN_ALL_TIMERS_SECONDS);
        loseNode(2);
        answer.run();
        Peer connection = newConnection();
        assertResumes(alice.resuming(cluster.node(1), connection, id, 0), connection);
    }

    @Test
    void aClientThatTriesAnotherNodeMeanwhileKeepsItsResumptionId() throws Exception {
        silence(0);
        beginMove(newConnection());
        CompletableFuture<ResumeResult> second = alice.resuming(cluster.node(1), newConnection(), id, 0);
        pass(10);
        assertInstanceOf(ResumeResult.NotNow.class, TestCluster.await(second));
    }

    @Test
    void theSessionEndsWhenBothNodesThatHadItAreLost() throws Exception {
        cluster.addNode();
        silence(0);
        silence(1);
        CompletableFuture<ResumeResult> attempt = beginMove(newConnection());
        loseNode(0);
        loseNode(1);
        pass(5);
        assertInstanceOf(ResumeResult.Failed.class, TestCluster.await(attempt));
    }
}
