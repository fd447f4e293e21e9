package org.trestle.cluster.bus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.DefaultEventLoop;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.loop.MonitoredLoop;
import org.trestle.base.time.SimTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeBus.SendResult;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.MemberEpochView;
import org.trestle.cluster.sim.SimNetwork;
import org.trestle.cluster.sim.SimProcess;
import org.trestle.cluster.transport.PeerTransport;

/** Tests the bus on a lossy network, with simulated time. */
@Tag("slow")
final class PeerTransportNodeBusTest {
    private static final NodeId A = new NodeId("00000000000000aa");
    private static final NodeId B = new NodeId("00000000000000bb");
    private static final NodeId C = new NodeId("00000000000000cc");
    private static final Map<NodeId, NodeAddress> ADDRESSES = Map.of(
            A,
            new NodeAddress("10.0.0.1", 5290),
            B,
            new NodeAddress("10.0.0.2", 5290),
            C,
            new NodeAddress("10.0.0.3", 5290));

    @TempDir
    private Path directory;

    private final SimTimers timers = new SimTimers();
    private final SimNetwork network = new SimNetwork(timers, 1);
    private final Members members = new Members();
    private final End a = new End(A);
    private final End b = new End(B);

    /** The epochs of the nodes, shared by all of them. */
    private static final class Members implements MemberEpochView {
        private final Map<NodeId, Long> runs = new HashMap<>(Map.of(A, 10L, B, 20L, C, 25L));
        private final Set<Long> ended = new HashSet<>();

        @Override
        public Collection<NodeId> members() {
            return runs.keySet();
        }

        @Override
        public long epoch(NodeId node) {
            return runs.getOrDefault(node, 0L);
        }

        @Override
        public boolean ended(NodeId node, long epoch) {
            return ended.contains(epoch) || epoch < epoch(node);
        }
    }

    private final class End {
        final SimProcess process = new SimProcess(timers);
        final List<Integer> received = new ArrayList<>();
        final List<Integer> acknowledged = new ArrayList<>();
        final List<Integer> returned = new ArrayList<>();
        /** In seconds. */
        final List<Long> ages = new ArrayList<>();

        final SimpleMeterRegistry registry = new SimpleMeterRegistry();
        final PeerTransportNodeBus bus;
        long epoch;
        int messagesSent;

        End(NodeId self) {
            this(self, 64 << 20);
        }

        End(NodeId self, long maxBytes) {
            epoch = members.epoch(self);
            PeerTransport transport = network.open(process, self, ADDRESSES.get(self));
            transport.addresses(ADDRESSES);
            bus = new PeerTransportNodeBus(
                    counting(transport), members, () -> epoch, () -> 7, process, maxBytes, registry);
            bus.receive((from, frame) -> received.add(frame.readInt()));
            bus.onReturned(back -> {
                assertEquals(7, back.position());
                (back.acknowledged() ? acknowledged : returned).add(back.frame().readInt());
                ages.add(Duration.between(back.at(), timers.now()).toSeconds());
            });
        }

        private PeerTransport counting(PeerTransport transport) {
            return (PeerTransport) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {PeerTransport.class}, (proxy, method, arguments) -> {
                        messagesSent += method.getName().equals("send") ? 1 : 0;
                        return method.invoke(transport, arguments);
                    });
        }
    }

    private static ByteBuf number(int value) {
        return Unpooled.buffer(4).writeInt(value);
    }

    private static List<Integer> upTo(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    private void pass(int millis) {
        timers.advance(Duration.ofMillis(millis));
    }

    @AfterEach
    void release() {
        for (End each : List.of(a, b)) {
            each.bus.close(new UnacknowledgedFrameStore(directory), task -> {});
        }
        pass(100);
    }

    /** Records how it gets its tasks, and runs none. */
    private static final class RecordingLoop extends DefaultEventLoop implements MonitoredLoop {
        String treatment = "";
        boolean isIdle = true;
        Runnable onLazyTask = () -> {};

        @Override
        public void execute(Runnable task) {
            treatment = "woken";
        }

        @Override
        public void lazyExecute(Runnable task) {
            treatment = "queued";
            onLazyTask.run();
        }

        @Override
        public boolean isIdle() {
            return isIdle;
        }

        @Override
        public long cpuNanos() {
            return 0;
        }
    }

    @Test
    void aBarrierSkipsOnlyAnIdleLoopThatAwaitsNoAcknowledgement() {
        RecordingLoop loop = new RecordingLoop();
        EventLoopFrameSender sender = new EventLoopFrameSender(a.bus, loop, timers, 1);
        Function<NodeId, String> visit =
                neighbor -> sender.visitUnlessSettled(neighbor::equals, () -> {}) ? loop.treatment : "skipped";
        assertEquals("skipped", visit.apply(B));
        loop.isIdle = false;
        assertEquals("woken", visit.apply(B));
        loop.isIdle = true;

        sender.send(B, number(1), true, null);
        assertEquals("queued", visit.apply(C));
        loop.onLazyTask = () -> sender.acknowledged(B, new FrameHeader(a.epoch, b.epoch, 1, 1, false));
        assertEquals("woken", visit.apply(C), "the acknowledgement has overtaken the task");
        assertEquals("skipped", visit.apply(C));
        assertEquals("queued", visit.apply(B), "a node of the same site must also replicate the frame");
        sender.acknowledged(B, new FrameHeader(a.epoch, b.epoch, 1 | FrameHeader.PASSED, 1, false));
        assertEquals("skipped", visit.apply(B));

        sender.keep(B, number(2), 0, 7);
        assertEquals("queued", visit.apply(C), "the frame has not been returned yet");
        sender.check();
        assertEquals("skipped", visit.apply(C));
    }

    @Test
    void aNodeWithoutAReceiverAcknowledgesFrames() {
        PeerTransport transport = network.open(new SimProcess(timers), C, ADDRESSES.get(C));
        transport.addresses(ADDRESSES);
        PeerTransportNodeBus c =
                new PeerTransportNodeBus(transport, members, () -> 25, () -> 7, timers, new SimpleMeterRegistry());
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        a.bus.sendOrQueue(C, number(1));
        a.bus.onAcknowledged(() -> acknowledged.complete(null));
        pass(500);
        assertTrue(acknowledged.isDone());

        List<Integer> received = new ArrayList<>();
        c.receive((from, frame) -> received.add(frame.readInt()));
        a.bus.sendOrQueue(C, number(2));
        pass(500);
        assertEquals(List.of(2), received);
    }

    @Test
    void aFrameIsReplicatedWhenTheFramesThatItCausedAreAcknowledged() {
        b.bus.receive((from, frame) -> b.bus.sendOrQueue(C, number(frame.readInt())));
        List<String> events = new ArrayList<>();
        a.bus.sendOrQueue(B, number(1));
        a.bus.onReplicated(B::equals, () -> events.add("replicated"));
        a.bus.onAcknowledged(() -> events.add("acknowledged"));
        pass(2_000);
        assertEquals(List.of("acknowledged"), events);

        End c = new End(C);
        pass(2_000);
        assertEquals(List.of(1), c.received);
        assertEquals(List.of("acknowledged", "replicated"), events);
    }

    @Test
    void aFrameIsNotReplicatedWhileItsReceiverCannotProcessIt() {
        CompletableFuture<Void> processable = new CompletableFuture<>();
        b.bus.keepAtSendersUntil(processable);
        List<String> events = new ArrayList<>();
        a.bus.sendOrQueue(B, number(1));
        a.bus.onReplicated(B::equals, () -> events.add("replicated"));
        a.bus.onAcknowledged(() -> events.add("acknowledged"));
        pass(2_000);
        assertEquals(List.of("acknowledged"), events);

        processable.completeExceptionally(new IllegalStateException("a failure ends the wait too"));
        pass(2_000);
        assertEquals(List.of("acknowledged", "replicated"), events);
    }

    @Test
    void busyEventLoopsDoNotStretchTheWaitForTheFramesOfALostNode() {
        Timers busy = new Timers() {
            @Override
            public long nanos() {
                return timers.nanos();
            }

            @Override
            public Instant now() {
                return timers.now();
            }

            @Override
            public Timer after(Duration delay, Runnable task) {
                return timers.after(delay.plusMillis(30), task);
            }
        };
        // The lost node has restarted, so it is connected and never silent.
        PeerTransport transport = (PeerTransport) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {PeerTransport.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "hasInboundLink" -> true;
                    case "lastHeard" -> timers.nanos();
                    default -> null;
                });
        CompletableFuture<Void> drained = new CompletableFuture<>();
        new PeerTransportNodeBus(transport, members, () -> 1, () -> 7, busy, 1 << 20, new SimpleMeterRegistry())
                .whenDrained(B, () -> drained.complete(null));

        pass(900);
        assertFalse(drained.isDone());
        pass(200);
        assertTrue(drained.isDone());
    }

    @Test
    void lostFramesAreRetransmittedOnceAndInOrder() {
        for (int seed = 0; seed < Integer.getInteger("trestle.bus.seeds", 200); seed++) {
            new PeerTransportNodeBusTest().survivesIntermittentLinkFailures(seed);
        }
    }

    private void survivesIntermittentLinkFailures(int seed) {
        Random random = new Random(seed);
        int count = 400;
        for (int i = 0; i < count; i++) {
            assertEquals(SendResult.SENT, a.bus.sendOrQueue(B, number(i)), "seed " + seed);
            if (random.nextInt(20) == 0) {
                network.cut(A, B);
            } else if (random.nextInt(5) == 0) {
                network.reconnect(A, B);
            }
            pass(random.nextInt(20));
        }
        network.heal();
        pass(1000);
        assertEquals(upTo(count), b.received, "seed " + seed);
        assertEquals(List.of(), a.returned, "seed " + seed);
    }

    @Test
    void framesForASilentNodeAreBoundedAndLeaveRoomForTheOthers() {
        End sender = new End(C, 1 << 20);
        network.cut(C, B);
        int taken = 0;
        while (sender.bus.sendOrQueue(B, number(taken)) != SendResult.UNREACHABLE) {
            assertTrue(++taken < 4096, "tiny frames must be charged with their overhead");
        }
        assertFalse(sender.bus.admits(B, 1000, Priority.ACCOUNT));
        assertTrue(sender.bus.admits(A, 300_000, Priority.ACCOUNT));
        assertFalse(sender.bus.admits(A, 300_000, Priority.ANONYMOUS));
        assertEquals(SendResult.SENT, sender.bus.sendOrQueue(A, number(7)));
        pass(1000);
        assertEquals(List.of(7), a.received);

        members.ended.add(20L);
        pass(1000);
        assertEquals(upTo(taken), sender.returned);
        assertEquals(0, sender.registry.get(ResourceBudget.USED_METER).gauge().value());
    }

    /** Guards the cost of the bus: each acknowledgement is a write on one node and a wake-up on the other. */
    @Test
    void ordinaryFramesShareAcknowledgementsAndEachUrgentFrameGetsOne() {
        pass(100);
        for (int i = 0; i < 1000; i++) {
            a.bus.send(B, number(i));
            pass(1);
        }
        pass(500);
        assertEquals(upTo(1000), b.received);
        assertTrue(b.messagesSent <= 25, b.messagesSent + " acknowledgements in one second");

        b.messagesSent = 0;
        List<Integer> confirmed = new ArrayList<>();
        for (int number : upTo(1000)) {
            a.bus.sendUrgently(B, number(number), () -> confirmed.add(number));
            pass(1);
        }
        pass(10);
        assertEquals(upTo(1000), confirmed);
        assertTrue(b.messagesSent <= 1025, b.messagesSent + " acknowledgements of urgent frames");
    }

    @Test
    void framesForALostNodeAreReturned() {
        for (int i = 0; i < 20; i++) {
            a.bus.send(B, number(i));
            pass(50);
        }
        pass(200);
        network.cut(A, B);
        for (int i = 20; i < 70; i++) {
            a.bus.send(B, number(i));
            pass(50);
        }
        assertEquals(List.of(), a.returned, "the receiver may only have been slow");
        members.ended.add(20L);
        b.epoch = 0;
        pass(100);
        assertEquals(upTo(20), b.received);
        assertEquals(upTo(70).subList(20, 70), a.returned);
        network.heal();
        pass(1000);
        assertEquals(upTo(20), b.received, "a lost node accepts no more frames");
        assertEquals(50, a.returned.size());
    }

    /**
     * The acknowledgement was lost. The sender cannot know whether the frame arrived, so it returns it rather than risk
     * losing it.
     */
    @Test
    void receivedButUnacknowledgedFramesAreReturned() {
        a.bus.send(B, number(0));
        pass(10);
        assertEquals(List.of(0), b.received);
        network.cut(A, B);
        members.ended.add(20L);
        pass(100);
        assertEquals(List.of(0), a.returned);
    }

    @Test
    void aFencedSenderGetsItsFramesBackWhenItServesAgain() {
        network.cut(A, B);
        a.bus.send(B, number(0));
        pass(2000);
        a.epoch = 0;
        assertEquals(SendResult.UNREACHABLE, a.bus.send(B, number(99)));
        assertEquals(SendResult.SENT, a.bus.sendOrQueue(B, number(1)));
        pass(5000);
        assertEquals(List.of(), a.returned, "a fenced node returns no frames yet");
        network.heal();
        pass(1000);
        assertEquals(List.of(), b.received, "a fenced node's frames are not received");
        members.runs.put(A, 30L);
        a.epoch = 30;
        pass(100);
        assertEquals(List.of(0, 1), a.returned);
        a.bus.send(B, number(2));
        pass(100);
        assertEquals(List.of(2), b.received);
    }

    @Test
    void aNewEpochOfTheReceiverRestartsTheSequence() {
        a.bus.send(B, number(0));
        pass(100);
        members.runs.put(B, 40L); // the sender has applied the new epoch, but the receiver has not yet
        a.bus.send(B, number(1));
        a.bus.send(B, number(2));
        pass(100);
        assertEquals(List.of(0), b.received);
        b.epoch = 40;
        pass(1000);
        assertEquals(List.of(0, 1, 2), b.received);
        assertEquals(List.of(), a.returned);
        assertEquals(List.of(0), a.acknowledged, "the receiver may have had no time to process the frame");
    }

    @Test
    void forwardedFramesAreNotReturned() {
        a.bus.send(B, number(0));
        pass(300);
        a.bus.send(B, number(1));
        pass(80);
        members.runs.put(B, 40L);
        a.bus.checkEpochs();
        pass(100);
        assertEquals(List.of(0, 1), b.received);
        assertEquals(List.of(1), a.acknowledged);
    }

    @Test
    void aLostSecondAcknowledgementIsRequestedAgain() {
        a.bus.send(B, number(0));
        pass(80);
        network.cut(A, B);
        pass(1_000);
        network.heal();
        pass(31_000);
        members.ended.add(20L);
        pass(100);
        assertEquals(List.of(), a.acknowledged);
        assertEquals(List.of(), a.returned);
    }

    @Test
    void aFrameIsKeptWhileALoopOfItsReceiverIsStuckBeforeItsFirstFrame() {
        RecordingLoop stuck = new RecordingLoop();
        stuck.isIdle = false;
        b.bus.addLoop(stuck);
        a.bus.send(B, number(0));
        pass(1_000);
        members.ended.add(20L);
        pass(100);
        assertEquals(List.of(0), a.acknowledged);
    }

    @Test
    void oldFramesThatWereNotForwardedAreReturned() {
        new End(C);
        network.cut(B, C);
        b.bus.receive((from, frame) -> b.bus.sendOrQueue(C, frame.copy()));
        a.bus.send(B, number(0));
        pass(120_000);
        members.ended.add(20L);
        pass(100);
        assertEquals(List.of(0), a.acknowledged);
    }

    @Test
    void urgentFramesAreAcknowledgedImmediately() {
        List<String> acknowledged = new ArrayList<>();
        a.bus.sendUrgently(B, number(0), () -> acknowledged.add("first"));
        pass((int) IncomingFrames.ACK_INTERVAL.toMillis() / 2);
        assertEquals(List.of("first"), acknowledged);
        network.cut(A, B);
        a.bus.sendUrgently(B, number(1), () -> acknowledged.add("second"));
        pass(1000);
        assertEquals(List.of("first"), acknowledged);
        network.heal();
        pass(1000);
        assertEquals(List.of("first", "second"), acknowledged);
    }

    @Test
    void aTerminalFrameGetsBothAcknowledgementsInOneMessage() {
        b.bus.setTerminalFrames(frame -> true);
        List<String> done = new ArrayList<>();
        a.bus.sendUrgently(B, number(0), () -> {});
        a.bus.onReplicated(B::equals, () -> done.add("replicated"));
        pass((int) IncomingFrames.ACK_INTERVAL.toMillis() / 2);
        assertEquals(List.of("replicated"), done);
        pass(1000);
        assertEquals(1, b.messagesSent);
    }

    @Test
    void aTerminalFrameDoesNotReleaseAnEarlierOneWhoseResultsAreUnacknowledged() {
        new End(C);
        network.cut(B, C);
        b.bus.setTerminalFrames(frame -> frame.getInt(frame.readerIndex()) != 1);
        b.bus.receive((from, frame) -> {
            if (frame.readInt() == 1) {
                b.bus.sendOrQueue(C, number(1));
            }
        });
        for (int i = 0; i < 3; i++) {
            a.bus.sendOrQueue(B, number(i));
            pass(1000);
        }
        members.ended.add(20L);
        pass(100);
        assertEquals(List.of(1, 2), a.acknowledged);
    }

    @Test
    void aTaskRunsWhenAllFramesAreAcknowledged() {
        List<String> done = new ArrayList<>();
        a.bus.onAcknowledged(() -> done.add("nothing"));
        pass(1);
        network.cut(A, B);
        a.bus.sendOrQueue(B, number(0));
        a.bus.onAcknowledged(() -> done.add("one"));
        pass(300);
        assertEquals(List.of("nothing"), done);
        network.heal();
        pass(300);
        assertEquals(List.of("nothing", "one"), done);
        assertEquals(List.of(0), b.received);
    }

    @Test
    void aRequestedAcknowledgementDoesNotWaitForTheInterval() {
        List<String> done = new ArrayList<>();
        a.bus.sendOrQueue(B, number(0));
        a.bus.onAcknowledged(() -> done.add("acknowledged"));
        a.bus.requestAcknowledgements();
        pass((int) IncomingFrames.ACK_INTERVAL.toMillis() / 2);
        assertEquals(List.of("acknowledged"), done);
        a.bus.sendOrQueue(B, number(1));
        pass(300);
        assertEquals(List.of(0, 1), b.received);
    }

    @Test
    void aStoppingNodeWaitsForAcknowledgements() {
        network.cut(A, B);
        a.bus.sendOrQueue(B, number(0));
        CompletableFuture<Void> settled = a.bus.settled(Duration.ofSeconds(1)).toCompletableFuture();
        pass(300);
        assertFalse(settled.isDone());
        network.heal();
        pass(300);
        assertTrue(settled.isDone());
        assertEquals(List.of(0), b.received);
        network.cut(A, B);
        a.bus.sendOrQueue(B, number(1));
        settled = a.bus.settled(Duration.ofSeconds(1)).toCompletableFuture();
        pass(1100);
        assertTrue(settled.isDone(), "the wait is bounded");
    }

    @Test
    void heldFramesAreReturnedAheadOfThoseThatAFencedNodeHasSent() {
        a.epoch = 0;
        a.bus.sendOrQueue(B, number(2));
        a.bus.holdUntilServing(number(0));
        a.bus.holdUntilServing(number(1));
        pass(100);
        a.epoch = 50;
        pass(100);
        assertEquals(List.of(0, 1, 2), a.returned);
    }

    @Test
    void unacknowledgedFramesAreReturnedAfterARestart() {
        network.cut(A, B);
        a.bus.sendOrQueue(B, number(0));
        pass(100);
        a.epoch = 0;
        assertTrue(a.bus.holdUntilServing(number(1)));
        pass(100);
        a.bus.close(new UnacknowledgedFrameStore(directory), Runnable::run);
        pass(60_000);
        assertEquals(List.of(), a.returned);

        End again = new End(A);
        again.epoch = 0;
        again.bus.resume(new UnacknowledgedFrameStore(directory), Runnable::run);
        pass(1000);
        assertEquals(List.of(), again.returned, "the node is not serving yet");
        again.epoch = 50;
        pass(100);
        assertEquals(List.of(0, 1), again.returned);
        assertEquals(List.of(61L, 61L), again.ages);

        End once = new End(A);
        once.bus.resume(new UnacknowledgedFrameStore(directory), Runnable::run);
        pass(1000);
        assertEquals(List.of(), once.returned, "frames are returned only once, even if the node is then killed");
    }

    @Test
    void aCorruptFileIsIgnored() throws IOException {
        Files.write(directory.resolve("held"), new byte[] {1, 0, 0, 0, 9, 1});
        a.bus.resume(new UnacknowledgedFrameStore(directory), Runnable::run);
        pass(100);
        assertEquals(List.of(), a.returned);
    }

    @Test
    void theQueueIsBounded() {
        network.cut(A, B);
        ByteBuf big = Unpooled.wrappedBuffer(new byte[1 << 20]);
        int taken = 0;
        while (a.bus.sendOrQueue(B, big.retainedDuplicate()) != SendResult.UNREACHABLE) {
            taken++;
            assertTrue(taken <= OutgoingFrames.MAX_UNACKNOWLEDGED_BYTES >> 20, "taken: " + taken);
            pass(5);
        }
        assertTrue(taken >= 10, "taken: " + taken);
        a.bus.close(new UnacknowledgedFrameStore(directory), Runnable::run);
        network.heal();
        pass(1000);
        assertEquals(1, big.refCnt(), "nothing is kept in memory");
    }

    @Test
    void aFullBudgetRefusesNewFramesAndForgetsNoneThatIsUnreplicated() {
        End sender = new End(C, 1 << 20);
        b.bus.keepAtSendersUntil(new CompletableFuture<>());
        int taken = 0;
        while (sender.bus.admits(B, Integer.BYTES, Priority.RESERVED)) {
            sender.bus.sendOrQueue(B, number(taken));
            assertTrue(++taken < 4096);
            pass(1);
        }
        pass(200);
        assertEquals(SendResult.SENT, sender.bus.sendUrgently(B, number(-1), () -> {}));
        pass(200);

        members.ended.add(20L);
        pass(1000);

        assertEquals(upTo(taken), sender.acknowledged);
        assertEquals(0, sender.registry.get(ResourceBudget.USED_METER).gauge().value());
    }

    @Test
    void aTaskForTheNextCheckRunsOnceAlsoOnAnIdleOrClosedBus() {
        AtomicInteger runs = new AtomicInteger();
        a.bus.atNextCheck(runs::incrementAndGet);
        pass(10);
        assertEquals(0, runs.get());
        pass(50);
        assertEquals(1, runs.get());

        a.bus.close(new UnacknowledgedFrameStore(directory), task -> {});
        pass(100);
        a.bus.atNextCheck(runs::incrementAndGet);
        pass(100);
        assertEquals(2, runs.get());
    }
}
