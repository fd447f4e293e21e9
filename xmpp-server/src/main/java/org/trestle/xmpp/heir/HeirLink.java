package org.trestle.xmpp.heir;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Heirs.Heir;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Copies;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.ManagementLimits;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionCopy;
import org.trestle.xmpp.session.SessionMemory;
import org.trestle.xmpp.session.Switchboard;

/**
 * Replicates this node's resumable sessions to its standby, receives the replicas of other nodes, and fetches the state
 * of sessions that migrate here.
 */
public final class HeirLink implements Copies, AutoCloseable {
    private static final String COPY = "session-copy";
    private static final String HAS = "session-has";
    private static final int ATTEMPTS = 4;

    /** A full replication waits for the standby's acknowledgement after this many bytes, so that it fits into the bus. */
    private static final int FULL_REPLICATION_BATCH_BYTES = 1024 * 1024;

    private static final Duration AGAIN = Duration.ofSeconds(1);

    /** The standby counts as silent after this time. Idle members exchange heartbeats more often than that. */
    private static final Duration SILENT = Duration.ofMillis(550);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Timers timers;
    private final CopyKeeper keeper;
    private final Safety safety;
    private final Map<EventLoop, LoopWords> byLoop = new ConcurrentHashMap<>();
    private final AtomicBoolean telling = new AtomicBoolean();
    private final List<Subscription> subscriptions;
    private volatile @Nullable Heir heir;
    private volatile boolean closed;
    private volatile boolean retired;
    private volatile boolean failover;

    /** @param limits bound the stanzas that one replica may queue */
    public HeirLink(
            Cluster cluster,
            Endpoints endpoints,
            Switchboard switchboard,
            Timers timers,
            ManagementLimits limits,
            SessionMemory memory,
            PeerPriorities priorities) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.timers = timers;
        this.keeper = new CopyKeeper(cluster, endpoints, switchboard, timers, limits, memory.replicas(), priorities);
        this.safety = new Safety(then -> onAllLoops(LoopWords::whenHad, then));
        endpoints.absent(keeper);
        keeper.begin();
        subscriptions = List.of(
                cluster.directory().listen(keeper),
                cluster.heirs().follow(this::follow),
                cluster.onServing(this::serving),
                keeper::close);
        cluster.questions().answer(COPY, move -> keeper.given(text(move)));
        cluster.questions().answer(HAS, session -> {
            if (!cluster.mayAct()) {
                // Stanzas sent to this session may not have arrived. Their senders get them back only when the cluster
                // declares this node lost, so the session must not move before that.
                return CompletableFuture.failedFuture(
                        new IllegalStateException("this node has no valid lease and cannot hand over sessions"));
            }
            boolean has = endpoints.get(text(session)) instanceof ClientSession here && here.isResumable();
            return CompletableFuture.completedFuture(new byte[] {(byte) (has ? 1 : 0)});
        });
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Returns whether a frame from another node contains replication records. */
    public static boolean isFrame(ByteBuf frame) {
        return frame.isReadable() && frame.getByte(frame.readerIndex()) == LoopWords.FRAME;
    }

    public void hear(NodeId from, ByteBuf frame) {
        keeper.hear(from, frame.skipBytes(1));
    }

    // Standby assignment and full replication.

    private void follow(@Nullable Heir next) {
        heir = next;
        failover = next != null || (failover && cluster.level() >= Cluster.RESOURCE_LIMITS);
        if (next != null) {
            tellAll(next);
        } else {
            byLoop.forEach((loop, words) -> loop.execute(words::forget));
        }
    }

    /**
     * Replicates all sessions when the node starts serving, and suspends them when it is fenced. Suspended sessions
     * continue from the state that the standby had received.
     */
    private void serving(boolean now) {
        if (now) {
            keeper.serves();
            offer();
            Heir known = heir;
            if (known != null) {
                tellAll(known);
            }
            return;
        }
        for (EventLoop loop : endpoints.loops()) {
            loop.execute(() -> endpoints.on(loop, endpoint -> {
                if (endpoint instanceof ClientSession session) {
                    session.suspend();
                }
            }));
        }
    }

    /** Makes the other nodes choose a standby other than this node, or makes it eligible again. Called by one thread at a time. */
    public void retire(boolean on) {
        if (retired != on) {
            retired = on;
            offer();
        }
    }

    private void offer() {
        if (!closed && cluster.serving()) {
            cluster.heirs().willing(!retired).whenComplete((done, failed) -> {
                if (failed != null) {
                    timers.after(AGAIN, this::offer);
                }
            });
        }
    }

    /**
     * Sends snapshots of all sessions to the standby. A node that is not serving sends nothing, because its sessions
     * belong to its previous standby.
     */
    private void tellAll(Heir to) {
        if (!cluster.serving()) {
            return;
        }
        onAllLoops(
                (words, done) -> {
                    words.forget();
                    Deque<ClientSession> sessions = new ArrayDeque<>();
                    endpoints.on(words.loop(), endpoint -> {
                        if (endpoint instanceof ClientSession session) {
                            sessions.add(session);
                        }
                    });
                    replicate(to, words, sessions, done);
                },
                () -> inherits(to));
    }

    private void replicate(Heir to, LoopWords words, Deque<ClientSession> sessions, Runnable done) {
        long end = words.sentBytes() + FULL_REPLICATION_BATCH_BYTES;
        while (!sessions.isEmpty() && words.sentBytes() < end) {
            ClientSession session = sessions.remove();
            if (!session.isClosed() && session.isResumable() && session.isTold()) {
                whole(session);
            }
        }
        words.whenHeard(
                sessions.isEmpty()
                        ? done
                        : () -> words.loop().execute(() -> {
                            if (to.equals(heir) && cluster.serving()) {
                                replicate(to, words, sessions, done);
                            }
                        }));
    }

    private void inherits(Heir known) {
        if (!cluster.serving() || !known.equals(heir)) {
            return;
        }
        cluster.heirs().inherits(known).whenComplete((done, failed) -> {
            if (failed != null) {
                timers.after(AGAIN, () -> inherits(known));
            }
        });
    }

    /** Schedules a full replication after the bus has refused a frame, because the replicas are now incomplete. */
    private void refused() {
        if (telling.compareAndSet(false, true)) {
            timers.after(AGAIN, () -> {
                telling.set(false);
                Heir known = heir;
                if (known != null) {
                    tellAll(known);
                }
            });
        }
    }

    /** Runs {@code work} on every event loop, and then {@code then} once each has called its completion callback. */
    private void onAllLoops(BiConsumer<LoopWords, Runnable> work, Runnable then) {
        Collection<EventLoop> loops = endpoints.loops();
        AtomicInteger left = new AtomicInteger(loops.size() + 1);
        Runnable done = () -> {
            if (left.decrementAndGet() == 0) {
                then.run();
            }
        };
        for (EventLoop loop : loops) {
            loop.execute(() -> work.accept(words(loop), done));
        }
        done.run();
    }

    private LoopWords words(EventLoop loop) {
        LoopWords known = byLoop.get(loop);
        return known != null ? known : byLoop.computeIfAbsent(loop, this::fresh);
    }

    /** Returns whether anything was recently received from the standby, over any link. */
    private boolean isHeard() {
        Heir known = heir;
        for (ClusterStatus.Peer peer : cluster.status().peers()) {
            Duration silence = peer.lastHeard();
            if (known != null && peer.id().equals(known.node())) {
                return silence != null && silence.compareTo(SILENT) < 0;
            }
        }
        return false;
    }

    private LoopWords fresh(EventLoop loop) {
        Unconfirmed unconfirmed = new Unconfirmed(loop, timers, this::isHeard, cluster.tables()::barrier);
        return new LoopWords(loop, cluster.bus(), unconfirmed, () -> heir, this::refused);
    }

    @Override
    public boolean isOn() {
        return heir != null;
    }

    @Override
    public boolean mayBeElsewhere() {
        return failover && !cluster.mayAct();
    }

    @Override
    public boolean supportsFailover() {
        return failover;
    }

    @Override
    public ByteBuf word(ClientSession session) {
        return words(session.loop()).about(session);
    }

    @Override
    public void touched(ClientSession session) {
        words(session.loop()).touched(session);
    }

    @Override
    public void whenKnown(ClientSession session, Runnable task) {
        words(session.loop()).whenKnown(task);
    }

    @Override
    public void whole(ClientSession session) {
        ByteBuf out = word(session).writeByte(CopyKeeper.WHOLE);
        session.copy().write(out);
    }

    @Override
    public void over(ClientSession session) {
        word(session).writeByte(CopyKeeper.OVER);
    }

    @Override
    public void whenSafe(Endpoint endpoint, Runnable task) {
        if (isOn()) {
            safety.await(() -> endpoint.onLoop(task));
        } else {
            task.run();
        }
    }

    @Override
    public boolean keeps(String session) {
        return keeper.keeps(session);
    }

    @Override
    public CompletionStage<SessionCopy> fetch(NodeId node, String session) {
        String move = keeper.move(session);
        CompletionStage<byte[]> answer =
                node.equals(cluster.self()) ? keeper.given(move) : copy(node, move, timers.nanos());
        return answer.thenApply(bytes -> SessionCopy.readHandover(Unpooled.wrappedBuffer(bytes)));
    }

    /** Retries while the quorum is lost, for as long as the other node keeps the only replica. */
    private CompletionStage<byte[]> copy(NodeId node, String move, long since) {
        return attempt(node, move, ATTEMPTS).exceptionallyCompose(failed -> {
            if (closed || cluster.mayAct() || timers.nanos() - since > CopyKeeper.ASKED.toNanos()) {
                return CompletableFuture.failedFuture(failed);
            }
            CompletableFuture<Void> pause = new CompletableFuture<>();
            timers.after(AGAIN, () -> pause.complete(null));
            return pause.thenCompose(over -> copy(node, move, since));
        });
    }

    /** The transport replaces a stuck link before the next attempt. */
    private CompletionStage<byte[]> attempt(NodeId node, String move, int attempts) {
        CompletionStage<byte[]> answer = ask(node, COPY, move);
        return attempts == 1 ? answer : answer.exceptionallyCompose(failed -> attempt(node, move, attempts - 1));
    }

    @Override
    public CompletionStage<Boolean> has(NodeId node, String session) {
        return ask(node, HAS, session).thenApply(answer -> answer.length == 1 && answer[0] == 1);
    }

    private CompletionStage<byte[]> ask(NodeId node, String subject, String session) {
        return cluster.questions().ask(node, subject, session.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        closed = true;
        heir = null;
        subscriptions.forEach(Subscription::close);
        cluster.heirs().willing(false);
    }
}
