package org.trestle.deploy.simulation.runtime;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/** The cluster port of one process, on a {@link SimFabric}. */
public final class SimTransport implements PeerTransport {
    private static final int CONTROL_LANE = 0;
    private static final int STAND_IN_LANE = 1;
    private static final int CONTROL_BULK_LANE = 2;
    private static final int LOG_LANE = 3;

    /** The lanes from this number on belong to the event loops. */
    private static final int FIRST_LOOP_LANE = 4;

    /** This is less than a real MTU, because the workload's stanzas are short, and messages do not share packets here. */
    private static final int LARGE_PACKET_BYTES = 600;

    /** What this process knows about another node. */
    private final class Peer {
        final SimWire[] wires = new SimWire[lanes()];
        final Set<Runnable> onExit = new LinkedHashSet<>();
        long heardNanos;
        boolean exited;
    }

    /** The state that the views of one transport share. */
    private static final class Port {
        final Map<String, BiFunction<NodeId, byte[], CompletionStage<byte[]>>> handlers = new HashMap<>();
        final Map<String, BiConsumer<NodeId, ByteBuf>> receivers = new HashMap<>();
        final Map<NodeId, Peer> peers = new LinkedHashMap<>();
        final List<Consumer<NodeId>> refusalListeners = new ArrayList<>();
        long standInDelayNanos;
        long frames;
        boolean refuses;
    }

    private final World world;
    private final SimFabric fabric;
    private final NodeId self;
    private final SimHost host;
    private final Port port;

    /** The lane of all messages of this view, or -1 for the lane of the calling event loop. */
    private final int fixedLane;

    SimTransport(World world, SimFabric fabric, NodeId self, SimHost host) {
        this(world, fabric, self, host, new Port(), -1);
    }

    private SimTransport(World world, SimFabric fabric, NodeId self, SimHost host, Port port, int fixedLane) {
        this.world = world;
        this.fabric = fabric;
        this.self = self;
        this.host = host;
        this.port = port;
        this.fixedLane = fixedLane;
    }

    @Override
    public PeerTransport control() {
        return new SimTransport(world, fabric, self, host, port, CONTROL_LANE);
    }

    @Override
    public PeerTransport logPlane() {
        return new SimTransport(world, fabric, self, host, port, LOG_LANE);
    }

    /** Returns the view for all messages of the in-memory Raft engine. */
    public PeerTransport standIn() {
        return new SimTransport(world, fabric, self, host, port, STAND_IN_LANE);
    }

    /** Delays the messages of the in-memory Raft engine to this node. */
    public void delayStandIn(Duration delay) {
        port.standInDelayNanos = delay.toNanos();
    }

    /** Loses some of the messages in flight from this node, as when its connections break and are opened again. */
    public void resetConnections() {
        port.peers.values().forEach(peer -> Arrays.stream(peer.wires).forEach(SimWire::loseTail));
    }

    /** Closes the connections of a process that has ended, as its kernel does. */
    public void exit() {
        port.refuses = true;
        for (SimTransport other : fabric.transports()) {
            int[] open = {lanes()};
            for (int lane = 0; lane < lanes() && !other.self.equals(self); lane++) {
                SimLoop loop = other.thread(lane);
                peer(other.self)
                        .wires[lane]
                        .send(() -> loop.receive(() -> {
                            if (--open[0] == 0 && fabric.transport(self).port == port) {
                                other.peer(self).exited = true;
                                List.copyOf(other.peer(self).onExit).forEach(Runnable::run);
                                other.refused(self);
                            }
                        }));
            }
        }
    }

    private void refused(NodeId node) {
        host.control().execute(() -> port.refusalListeners.forEach(listener -> listener.accept(node)));
    }

    private Peer peer(NodeId node) {
        Peer peer = port.peers.get(node);
        if (peer == null) {
            peer = new Peer();
            Arrays.setAll(peer.wires, lane -> fabric.newWire(self, node));
            port.peers.put(node, peer);
        }
        return peer;
    }

    private int lanes() {
        return FIRST_LOOP_LANE + host.loops().size();
    }

    private int lane() {
        return fixedLane >= 0
                ? fixedLane
                : FIRST_LOOP_LANE + Math.max(0, host.loops().indexOf(world.loop()));
    }

    private SimLoop thread(int lane) {
        if (lane == LOG_LANE) {
            return host.raft();
        }
        return lane < FIRST_LOOP_LANE ? host.control() : host.loops().get(lane - FIRST_LOOP_LANE);
    }

    /** Returns the number of frames, acknowledgements, requests and responses that the event loops have sent. */
    public long frames() {
        return port.frames;
    }

    private void carry(SimTransport to, int lane, byte @Nullable [] body, Runnable handler) {
        port.frames += lane >= FIRST_LOOP_LANE ? 1 : 0;
        long delay = lane == STAND_IN_LANE ? to.port.standInDelayNanos : 0;
        Runnable packet = () -> to.thread(lane).receive(() -> {
            Peer sender = to.peer(self);
            sender.heardNanos = to.host.nanos();
            sender.exited &= host.isDead();
            handler.run();
        });
        // The in-memory engine has no connection for its heartbeats, so the size of its messages must not stop them.
        boolean isLarge = lane != STAND_IN_LANE && body != null && body.length > LARGE_PACKET_BYTES;
        peer(to.self).wires[lane].send(delay, isLarge ? (SimWire.LargePacket) packet::run : packet);
    }

    @Override
    public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
        return request(lane(), to, subject, body, timeout);
    }

    @Override
    public CompletionStage<byte[]> requestBulk(NodeId to, String subject, byte[] body, Duration timeout) {
        return request(fixedLane == CONTROL_LANE ? CONTROL_BULK_LANE : lane(), to, subject, body, timeout);
    }

    private CompletionStage<byte[]> request(int lane, NodeId to, String subject, byte[] body, Duration timeout) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        SimLoop caller = thread(lane);
        SimTransport target = fabric.transport(to);
        if (target == null || (target.port.refuses && !fabric.isBlocked(self, to) && !fabric.isBlocked(to, self))) {
            caller.schedule(
                    () -> {
                        fail(answer, PeerException.Kind.REFUSED);
                        refused(to);
                    },
                    3,
                    TimeUnit.MILLISECONDS);
            return answer;
        }
        Runnable broken = () -> caller.execute(() -> fail(answer, PeerException.Kind.UNREACHABLE));
        Timers.Timer deadline =
                world.timers().after(timeout, () -> caller.execute(() -> fail(answer, PeerException.Kind.TIMEOUT)));
        peer(to).onExit.add(broken);
        answer.whenComplete((value, failure) -> {
            deadline.cancel();
            peer(to).onExit.remove(broken);
        });
        if (!fabric.mayConnect(self, to)) {
            return answer;
        }
        carry(
                target,
                lane,
                body,
                () -> target.handle(self, subject, body)
                        .whenComplete((value, failure) -> target.carry(this, lane, value, () -> {
                            if (failure == null) {
                                recordCopies(target, value);
                                answer.complete(value);
                            } else {
                                answer.completeExceptionally(
                                        new PeerException(PeerException.Kind.FAILED, FailureCauses.describe(failure)));
                            }
                        })));
        return answer;
    }

    private CompletionStage<byte[]> handle(NodeId from, String subject, byte[] body) {
        var handler = port.handlers.get(subject);
        return handler == null
                ? CompletableFuture.failedFuture(new IllegalStateException("no handler for " + subject))
                : handler.apply(from, body);
    }

    private static void fail(CompletableFuture<byte[]> answer, PeerException.Kind kind) {
        answer.completeExceptionally(new PeerException(kind, kind.name()));
    }

    @Override
    public boolean send(NodeId to, String subject, ByteBuf body) {
        byte[] bytes = ByteBufUtil.getBytes(body);
        body.release();
        SimTransport target = fabric.transport(to);
        if (target == null || !writable(to)) {
            return false;
        }
        if (!fabric.mayConnect(self, to)) {
            return true;
        }
        carry(target, lane(), bytes, () -> {
            BiConsumer<NodeId, ByteBuf> receiver = target.port.receivers.get(subject);
            if (receiver != null) {
                target.recordCopies(this, bytes);
                receiver.accept(self, Unpooled.wrappedBuffer(bytes));
            }
        });
        return true;
    }

    /** Records the numbered stanzas that this node receives in a frame or with the state of a session. */
    private void recordCopies(SimTransport from, byte[] bytes) {
        if (fixedLane < 0 && bytes != null) {
            List<String> numbers = world.copies().record(StanzaCopies.Way.FORWARDED, host.name(), bytes);
            if (!numbers.isEmpty()) {
                world.trace(() -> world.loop() + " receives a frame from " + from.host.name() + " with " + numbers);
            }
        }
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {
        port.handlers.put(subject, handler);
    }

    @Override
    public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
        port.receivers.put(subject, handler);
    }

    @Override
    public EventExecutor loop() {
        return thread(lane());
    }

    @Override
    public boolean hasInboundLink(NodeId from) {
        return !peer(from).exited;
    }

    @Override
    public boolean writable(NodeId to) {
        return !peer(to).exited;
    }

    @Override
    public void onWritable(NodeId to, Runnable task) {
        loop().execute(task);
    }

    @Override
    public void addresses(Map<NodeId, NodeAddress> addressBook) {
        // The fabric knows all nodes.
    }

    @Override
    public long lastHeard(NodeId node) {
        return peer(node).heardNanos;
    }

    @Override
    public boolean hasExited(NodeId node) {
        return peer(node).exited;
    }

    @Override
    public ListenerRegistration onRefused(Consumer<NodeId> listener) {
        port.refusalListeners.add(listener);
        return () -> port.refusalListeners.remove(listener);
    }
}
