package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.trestle.server.TestCluster.await;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/**
 * A session that still has fingerprints on a node of 1.4.0 continues on an upgraded node. An empty journal has the same encoding
 * in both forms, so these tests change only its label.
 */
final class FingerprintSessionTest extends ReplicatedClusterFixture {
    private static final int JOURNALED_SNAPSHOT = 22;
    private static final int REPLAY_SNAPSHOT = 24;
    private static final int EMPTY_JOURNAL_BYTES = 6;

    @Test
    void aFailoverRepeatsAResentStanzaAndDropsNoNewOne() throws Exception {
        AtomicInteger snapshots = new AtomicInteger();
        TestCluster.Node previous = cluster.node(0);
        previous.dropsFrames = frame -> {
            if (FrameType.hasReplicationRecords(frame)) {
                ByteBuf record = frame.duplicate().skipBytes(1);
                StanzaCodec.text(record);
                if (record.getByte(record.readerIndex()) == REPLAY_SNAPSHOT) {
                    record.setByte(record.readerIndex(), JOURNALED_SNAPSHOT);
                    snapshots.incrementAndGet();
                }
            }
            return false;
        };
        String id = enabled(alice);
        cluster.settle();
        assertEquals(1, snapshots.get());
        previous.continuesWithoutStandby = true;
        previous.dropsFrames = FrameType::isReplication;
        alice.chat(bob.jid, "resent");
        bob.expectMessage("resent");
        loseNode(0);

        resumed(alice, 2, id, 0, 0).chat(bob.jid, "new").chat(bob.jid, "resent");

        bob.expectMessage("new");
        bob.expectMessage("resent");
    }

    /** The count of such a transfer can be below that of the previous replica, which a failover would use. */
    @Test
    void aTransferredCountIsReportedOnlyWhenTheNewStandbyHasIt() throws Exception {
        String id = enabled(alice);
        cluster.settle();
        cluster.node(0)
                .answers
                .computeIfPresent(
                        "session-copy",
                        (subject, answer) ->
                                request -> answer.apply(request).thenApply(FingerprintSessionTest::withOneJournal));
        TestCluster.Node next = cluster.node(2);
        next.standbyAcksBlocked = true;
        CompletableFuture<Void> snapshotSent = new CompletableFuture<>();
        next.dropsFrames = frame -> {
            if (FrameType.hasReplicationRecords(frame)) {
                snapshotSent.complete(null);
            }
            return false;
        };

        CompletableFuture<ResumeResult> attempt =
                alice.resuming(next, new Peer(cluster.loop(), alice.jid.bare()), id, 0);
        await(snapshotSent);
        cluster.settle();
        assertFalse(attempt.isDone());

        next.standbyAcksBlocked = false;
        loseNode(0);
        assertEquals(
                0, assertInstanceOf(ResumeResult.Resumed.class, await(attempt)).handled());
        resumed(alice, 2, id, 0, 0).chat(bob.jid, "new");
        bob.expectMessage("new");
    }

    /** Moves the last journal of a transfer to the place of the empty fingerprints. */
    private static byte[] withOneJournal(byte[] transfer) {
        int end = transfer.length - EMPTY_JOURNAL_BYTES;
        byte[] shortened = Arrays.copyOf(transfer, end);
        System.arraycopy(transfer, end, shortened, end - EMPTY_JOURNAL_BYTES, EMPTY_JOURNAL_BYTES);
        return shortened;
    }
}
