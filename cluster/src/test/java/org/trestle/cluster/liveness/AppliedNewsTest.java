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
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.sim.SimTimers;
import org.trestle.cluster.transport.PeerTransport;

final class AppliedNewsTest {
    private static final NodeId SELF = new NodeId("1f00000000000001");
    private static final NodeId ASKS = new NodeId("2f00000000000002");
    private static final NodeId EARLIER = new NodeId("3f00000000000003");

    private final Wire wire = new Wire();
    private final Map<NodeId, Long> epochs = new HashMap<>(Map.of(ASKS, 1L, EARLIER, 1L));
    private final AtomicLong applied = new AtomicLong(5);
    private final View view = new View();
    private final Pings pings =
            new Pings(wire, view, new SimTimers(), Duration.ofMillis(250), applied::get, () -> {}, () -> {});
    private final AppliedNews news =
            new AppliedNews(wire, view, pings, applied::get, ImmediateEventExecutor.INSTANCE, () -> {});

    private List<String> toldAt(long index) {
        applied.set(index);
        news.tell();
        List<String> told = List.copyOf(wire.told);
        wire.told.clear();
        return told;
    }

    @Test
    void whoAsksIsToldOfWhatHeWaitsForAndWhoNeverAskedOfEverything() {
        assertEquals(List.of("2f 5", "3f 5"), toldAt(5), "nobody has asked yet");
        wire.hear(ASKS, "wanted", 7);
        assertEquals(List.of("2f 6", "3f 6"), toldAt(6));
        assertEquals(List.of("2f 7", "3f 7"), toldAt(7));
        assertEquals(List.of("3f 8"), toldAt(8));
        assertEquals(List.of(), toldAt(8), "everybody knows that");
        assertTrue(news.owes());
        epochs.put(ASKS, 2L);
        assertEquals(List.of("2f 9", "3f 9"), toldAt(9), "it may run another release now");
    }

    @Test
    void nothingIsOwedOnceAllHaveAskedAndKnow() {
        wire.hear(ASKS, "wanted", 5);
        wire.hear(EARLIER, "wanted", 4);
        assertEquals(List.of("2f 5", "3f 5"), wire.told, "at once: it is there");
        wire.told.clear();
        assertEquals(List.of(), toldAt(6));
        assertFalse(news.owes());
        wire.hear(ASKS, "wanted", 9);
        assertTrue(news.owes());
    }

    @Test
    void onlyThoseAreAskedWhoAreNotKnownToBeThere() {
        wire.hear(ASKS, "applied", 12);
        news.want(12);
        assertEquals(List.of("3f 12"), wire.told);
    }

    private final class View implements MemberView {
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
        private final List<String> told = new ArrayList<>();

        void hear(NodeId from, String subject, long index) {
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
        public boolean tell(NodeId to, String subject, ByteBuf body) {
            return told.add(to.value().substring(0, 2) + " " + body.readLong());
        }

        @Override
        public boolean writable(NodeId to) {
            return true;
        }

        @Override
        public void onWritable(NodeId to, Runnable task) {}

        @Override
        public void onTold(String subject, BiConsumer<NodeId, ByteBuf> handler) {
            handlers.put(subject, handler);
        }

        @Override
        public void addresses(Map<NodeId, NodeAddress> book) {}

        @Override
        public long lastHeard(NodeId node) {
            return 0;
        }

        @Override
        public boolean abandoned(NodeId node) {
            return false;
        }

        @Override
        public Subscription onRefused(Consumer<NodeId> listener) {
            return () -> {};
        }
    }
}
