package org.trestle.cluster.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerTransport;

final class AppliedIndexReporterTest {
    private static final NodeId SELF = new NodeId("1f00000000000001");
    private static final NodeId ASKS = new NodeId("2f00000000000002");
    private static final NodeId EARLIER = new NodeId("3f00000000000003");

    private final Wire wire = new Wire();
    private final Map<NodeId, Long> epochs = new HashMap<>(Map.of(ASKS, 1L, EARLIER, 1L));
    private final AtomicLong applied = new AtomicLong(5);
    private final View view = new View();
    private final MemberPinger pings =
            new MemberPinger(wire, view, new SimTimers(), Duration.ofMillis(250), applied::get, () -> {}, () -> {});
    private final AppliedIndexReporter news =
            new AppliedIndexReporter(wire, view, pings, applied::get, ImmediateEventExecutor.INSTANCE, () -> {});

    private List<String> reportsAt(long index) {
        applied.set(index);
        news.report();
        List<String> received = List.copyOf(wire.received);
        wire.received.clear();
        return received;
    }

    @Test
    void reportsOnDemandButAlwaysToMembersThatNeverAsk() {
        assertEquals(List.of("2f 5", "3f 5"), reportsAt(5), "no member has requested a report yet");
        wire.receive(ASKS, "wanted", 7);
        assertEquals(List.of("2f 6", "3f 6"), reportsAt(6));
        assertEquals(List.of("2f 7", "3f 7"), reportsAt(7));
        assertEquals(List.of("3f 8"), reportsAt(8));
        assertEquals(List.of(), reportsAt(8), "all members already know this index");
        assertTrue(news.hasPendingReports());
        epochs.put(ASKS, 2L);
        assertEquals(List.of("2f 9", "3f 9"), reportsAt(9), "the member may run another release now");
    }

    @Test
    void noReportIsPendingOnceAllRequestsAreAnswered() {
        wire.receive(ASKS, "wanted", 5);
        wire.receive(EARLIER, "wanted", 4);
        assertEquals(
                List.of("2f 5", "3f 5"), wire.received, "an index that is already applied is reported immediately");
        wire.received.clear();
        assertEquals(List.of(), reportsAt(6));
        assertFalse(news.hasPendingReports());
        wire.receive(ASKS, "wanted", 9);
        assertTrue(news.hasPendingReports());
    }

    @Test
    void asksOnlyMembersThatMayBeBehind() {
        wire.receive(ASKS, "applied", 12);
        news.requestReports(12);
        assertEquals(List.of("3f 12"), wire.received);
    }

    private final class View implements MemberEpochView {
        @Override
        public Collection<NodeId> members() {
            return List.of(SELF, ASKS, EARLIER);
        }

        @Override
        public long epoch(NodeId node) {
            return epochs.getOrDefault(node, 0L);
        }

        @Override
        public boolean ended(NodeId node, long epoch) {
            return false;
        }
    }

    /** A transport that records sent messages and lets the test inject received ones. */
    private static final class Wire implements PeerTransport {
        private final Map<String, BiConsumer<NodeId, ByteBuf>> handlers = new HashMap<>();
        private final List<String> received = new ArrayList<>();

        void receive(NodeId from, String subject, long index) {
            Objects.requireNonNull(handlers.get(subject))
                    .accept(from, Unpooled.buffer().writeLong(index));
        }

        @Override
        public NodeId self() {
            return SELF;
        }

        @Override
        public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
            return new CompletableFuture<>();
        }

        @Override
        public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {}

        @Override
        public EventExecutor loop() {
            return ImmediateEventExecutor.INSTANCE;
        }

        @Override
        public boolean send(NodeId to, String subject, ByteBuf body) {
            return received.add(to.value().substring(0, 2) + " " + body.readLong());
        }

        @Override
        public boolean writable(NodeId to) {
            return true;
        }

        @Override
        public void onWritable(NodeId to, Runnable task) {}

        @Override
        public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
            handlers.put(subject, handler);
        }

        @Override
        public void addresses(Map<NodeId, NodeAddress> addresses) {}

        @Override
        public long lastHeard(NodeId node) {
            return 0;
        }

        @Override
        public boolean hasExited(NodeId node) {
            return false;
        }

        @Override
        public ListenerRegistration onRefused(Consumer<NodeId> listener) {
            return () -> {};
        }
    }
}
