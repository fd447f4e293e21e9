package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;

import io.netty.channel.EventLoop;
import io.netty.util.internal.PlatformDependent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;

/**
 * Fails when a stanza between resumable sessions costs more log commands, frames between nodes, allocated bytes or
 * bytes in the log than it should. Lower the limits when a change saves work. Each
 * stanza is sent alone, so that nothing is batched and the counts are the worst case on any machine.
 * {@code CommitCostTest} limits the entries and fsyncs per command, {@code PeerTransportNodeBusTest} the acknowledgements per
 * frame, and {@code FrameWriterTest} and {@code OutputBatcherTest} the writes. {@code StoreWriteCostTest}
 * limits the bytes that SQLite writes. The hand-offs between threads depend on the schedule, so {@code LoopScalingTest}
 * limits them in simulated time.
 */
final class MessageCostTest extends ReplicatedClusterFixture {
    private static final int STANZAS = 20;

    /** The sender's node replicates the stanza's journal entry, and later its count of handled stanzas. */
    private static final int SENDER_FRAMES = 2;

    /** The number of event loops that serve the occupants of {@link #meeting}. */
    private static final int MEETING_LOOPS = 3;

    /** Without {@code sun.misc.Unsafe}, which is its default, Netty allocates a view for each copy of a direct buffer. */
    private static final int VIEW_BYTES_PER_FRAME = PlatformDependent.hasUnsafe() ? 0 : 200;

    /**
     * The limits for one stanza. The allocated bytes are about 7% above those of the interpreter, which compiled code never
     * exceeds. That covers the least favorable schedule, in which every acknowledgement needs a task of its own. The tests run
     * without the optimizing compiler, whose escape analysis could hide a regression.
     */
    private record Cost(int commands, int frames, int allocatedBytes, int logBytes) {}

    @Test
    void aChatMessageIsForwardedOnceAndReplicatedOnce() throws Exception {
        assertCost(new Cost(0, SENDER_FRAMES + 2, 10_200, 0), List.of(bob), () -> alice.chat(bob.jid, "hello"));
    }

    @Test
    void anArchivedChatMessageIsOneCommandAndIsReplicatedOnce() throws Exception {
        for (Peer user : List.of(alice, bob)) {
            TestCluster.await(
                    cluster.node(0).accounts.add(user.jid.bare().toString(), "a password that is good", false));
        }
        assertCost(new Cost(1, SENDER_FRAMES + 1, 40_000, 240), List.of(bob), () -> alice.chat(bob.jid, "hello"));
    }

    @Test
    void aRoomMessageIsOneCommandAndOneFramePerRecipientLoop() throws Exception {
        List<Peer> occupants = meeting();
        assertCost(
                new Cost(1, SENDER_FRAMES + MEETING_LOOPS, 67_000, 400),
                occupants,
                () -> alice.message(Message.Type.GROUPCHAT, ROOM, "hi"));
    }

    @Test
    void aPresenceUpdateIsOneCommandAndOneFramePerRecipientLoop() throws Exception {
        List<Peer> occupants = meeting();
        Element status = Element.of("state", "urn:example:call")
                .child("sources", "x".repeat(2000))
                .build();
        assertCost(
                new Cost(1, SENDER_FRAMES + MEETING_LOOPS, 118_000, 2_400),
                occupants,
                () -> alice.send(Presence.of(Presence.Type.AVAILABLE, null, RoomClients.in("alice"), status)));
    }

    /** Returns five occupants. Three of them share one event loop of one node, and therefore one frame. */
    private List<Peer> meeting() throws Exception {
        List<Peer> occupants = new ArrayList<>(List.of(alice, bob));
        TestCluster.Node node = cluster.node(2);
        EventLoop loop = cluster.loop();
        for (String name : List.of("carol", "dave", "erin")) {
            occupants.add(Peer.bind(node, loop, BareJid.of(name + "@" + TestCluster.DOMAIN), "r"));
        }
        for (Peer occupant : occupants) {
            RoomClients.enter(occupant, occupant.jid.local());
            while (!(occupant.expect() instanceof Message)) {
                // The occupants' presence comes first, and the subject last.
            }
            if (occupant == alice) {
                RoomClients.configure(alice);
            }
        }
        cluster.settle();
        occupants.forEach(Peer::drained);
        return occupants;
    }

    private void assertCost(Cost limit, List<Peer> recipients, Runnable send) throws Exception {
        // The sender's node also has sessions on its other event loops, which the stanza should not wake needlessly.
        for (int i = 0; i < MEETING_LOOPS; i++) {
            Peer.bind(cluster.node(0), cluster.loop(), BareJid.of("idle@" + TestCluster.DOMAIN), "r" + i);
        }
        enabled(alice);
        for (Peer recipient : recipients) {
            if (recipient != alice) {
                enabled(recipient);
            }
        }
        long allocated = Long.MAX_VALUE;
        long logBytes = 0;
        for (int i = 0; i < STANZAS; i++) {
            cluster.settle();
            int commandsBefore = cluster.log().size();
            long framesBefore = cluster.frames();
            long allocatedBefore = cluster.allocatedBytes();
            long logBytesBefore = cluster.log().bytes();
            send.run();
            for (Peer recipient : recipients) {
                recipient.expect();
            }
            alice.safe().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
            cluster.settle();
            assertEquals(limit.commands(), cluster.log().size() - commandsBefore, "log commands");
            long sent = cluster.frames() - framesBefore;
            assertTrue(sent > 0 && sent <= limit.frames(), sent + " frames instead of at most " + limit.frames());
            // Class loading, linkage and background work only add to a sample, so the smallest one is the stanza's own
            // cost.
            allocated = Math.min(allocated, cluster.allocatedBytes() - allocatedBefore);
            logBytes = Math.max(logBytes, cluster.log().bytes() - logBytesBefore);
        }
        String measured = allocated + " bytes allocated, " + logBytes + " in the log; " + limit;
        System.out.println("measured: " + measured);
        assertTrue(
                allocated > 0 && allocated <= limit.allocatedBytes() + limit.frames() * VIEW_BYTES_PER_FRAME, measured);
        assertTrue(logBytes <= limit.logBytes(), measured);
    }
}
