package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.sm.ResumableStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/**
 * Moves detached sessions off this node while it is draining or stopping, and adopts the detached sessions of other
 * nodes that are doing so. The draining node asks a peer, which moves the session exactly as it would for a resuming
 * client. Thread-safe.
 *
 * <p>A client may resume at a third node at the same moment. The conditional move in the directory
 * resolves that race.
 */
public final class SessionTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(SessionTransfer.class);

    private static final String ADOPT = "session-adopt";
    private static final byte REFUSED = 0;
    private static final byte ADOPTED = 1;

    /**
     * The reply of a peer that accepts sessions, but did not adopt this one because it has no state, or has ended or moved in the
     * meantime.
     */
    private static final byte SKIPPED = 2;

    private static final int MAX_IN_FLIGHT = 256;

    /** How long this node waits for a peer to fetch and restore a session that has moved there. */
    private static final Duration RESTORE_TIMEOUT = Duration.ofSeconds(15);

    private record OutgoingMove(Binding destination, long nanos) {}

    private final Cluster cluster;
    private final Sessions sessions;
    private final SessionMigration migration;
    private final SessionReplicator replicator;
    private final EndpointContext context;
    private final DrainingNodes draining;
    private final Supplier<? extends EventExecutor> loops;
    private final AtomicInteger nextPeer = new AtomicInteger();

    /** The IDs of the sessions for which an RPC to a peer is in flight. */
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

    private final Map<NodeId, Long> refusedAt = new ConcurrentHashMap<>();

    /**
     * The sessions of failed nodes for which this node has the only replica, or buffers stanzas. Those are lost unless
     * another node adopts the sessions before this node stops.
     */
    private final Map<String, Binding> orphaned = new ConcurrentHashMap<>();

    /** Sessions that have moved to a peer which may not have fetched their state yet. */
    private final Map<String, OutgoingMove> outgoingMoves = new ConcurrentHashMap<>();

    private volatile @Nullable ListenerRegistration subscription;

    /** @param loops chooses the event loop of each adopted session */
    SessionTransfer(
            Cluster cluster,
            Sessions sessions,
            SessionMigration migration,
            SessionReplicator replicator,
            Supplier<? extends EventExecutor> loops) {
        this.cluster = cluster;
        this.sessions = sessions;
        this.migration = migration;
        this.replicator = replicator;
        this.context = sessions.context();
        this.draining = new DrainingNodes(cluster.tables());
        this.loops = loops;
        cluster.rpc().register(ADOPT, request -> {
            Binding from = read(request);
            return migration
                    .isAdoptable(from)
                    .thenCompose(isAdoptable -> isAdoptable ? adopt(from) : CompletableFuture.completedFuture(SKIPPED))
                    .thenApply(answer -> new byte[] {answer});
        });
    }

    private CompletionStage<Byte> adopt(Binding from) {
        if (subscription != null || !sessions.accepting() || !(loops.get() instanceof EventLoop loop)) {
            return CompletableFuture.completedFuture(REFUSED);
        }
        return migration
                .adopt(from, loop)
                .thenApply(result -> result instanceof ResumeResult.Resumed ? ADOPTED : SKIPPED);
    }

    /**
     * Starts or ends the transfer of this node's sessions. During the transfer, this node adopts no sessions from other
     * nodes. Calls must not overlap.
     */
    public void enable(boolean on) {
        ListenerRegistration before = subscription;
        if (on && before == null) {
            subscription = cluster.directory().listen(new ClusterSessionDirectory.Listener() {
                @Override
                public void suspended(Binding before, Binding after) {
                    if (after.node().equals(cluster.self())) {
                        orphaned.put(after.session(), after);
                    }
                }

                @Override
                public void moved(Binding before, Binding after) {
                    if (before.node().equals(cluster.self()) && !after.node().equals(cluster.self())) {
                        outgoingMoves.put(after.session(), new OutgoingMove(after, context.nanos()));
                    }
                }
            });
            cluster.directory().waiting().forEach(binding -> orphaned.put(binding.session(), binding));
        } else if (!on && before != null) {
            subscription = null;
            before.close();
            orphaned.clear();
            outgoingMoves.clear();
        }
    }

    /** Returns whether another node accepts sessions. This is the case exactly if this node has a standby. */
    public boolean isPossible() {
        return context.replication().hasStandby();
    }

    /**
     * Asks a peer to adopt a detached session, unless too many requests are in flight. The caller retries for as long
     * as the session remains on this node.
     *
     * @param overdue whether to offer the session even though the client's last stanzas have not reached their
     *     recipients yet
     */
    public void offer(ClientSession session, boolean overdue) {
        if (inFlight.size() >= MAX_IN_FLIGHT || !inFlight.add(session.id())) {
            return;
        }
        session.onLoop(() -> {
            FullJid jid = session.address();
            Binding here = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
            if (here != null
                    && here.session().equals(session.id())
                    && here.node().equals(cluster.self())
                    && session.isDetached()
                    && (overdue || ResumableStream.of(session).inbound().isSettled())) {
                session.lifecycle().markOffered();
                request(here);
            } else {
                inFlight.remove(session.id());
            }
        });
    }

    /**
     * Asks other nodes to adopt the sessions of failed nodes that depend on this node. Also checks whether the sessions
     * that have moved away have been restored on their new nodes. Called a few times per second.
     */
    public void step() {
        for (Binding buffered : replicator.router().bufferedRecipients()) {
            Binding now = cluster.directory().binding(buffered.account(), buffered.resource());
            if (now != null && now.waiting()) {
                orphaned.put(now.session(), now);
            }
        }
        orphaned.values().removeIf(binding -> !isUnchanged(binding));
        for (Binding binding : orphaned.values()) {
            if (inFlight.size() < MAX_IN_FLIGHT && inFlight.add(binding.session())) {
                request(binding);
            }
        }
        outgoingMoves
                .values()
                .removeIf(each ->
                        !isUnchanged(each.destination) || context.nanos() - each.nanos > RESTORE_TIMEOUT.toNanos());
        outgoingMoves.forEach((id, move) -> {
            if (inFlight.size() < MAX_IN_FLIGHT && inFlight.add(id)) {
                replicator.hostsSession(move.destination.node(), id).whenComplete((restored, failed) -> {
                    if (Boolean.TRUE.equals(restored)) {
                        outgoingMoves.remove(id, move);
                    }
                    inFlight.remove(id);
                });
            }
        });
    }

    private boolean isUnchanged(Binding seen) {
        Binding now = cluster.directory().binding(seen.account(), seen.resource());
        return now != null
                && now.session().equals(seen.session())
                && now.node().equals(seen.node())
                && now.waiting() == seen.waiting();
    }

    private void request(Binding here) {
        List<NodeId> peers = peers();
        if (peers.isEmpty()) {
            inFlight.remove(here.session());
            return;
        }
        NodeId peer = peers.get(Math.floorMod(nextPeer.getAndIncrement(), peers.size()));
        cluster.rpc().call(peer, ADOPT, write(here)).whenComplete((answer, failed) -> {
            if (failed != null || answer.length != 1 || answer[0] == REFUSED) {
                LOG.debug("node {} did not adopt a session: {}", peer, failed == null ? "refused" : failed.toString());
                refusedAt.put(peer, context.nanos());
            } else if (answer[0] == ADOPTED) {
                outgoingMoves.remove(here.session());
            }
            inFlight.remove(here.session());
        });
    }

    private List<NodeId> peers() {
        refusedAt.values().removeIf(nanos -> context.nanos() - nanos > Retry.PAUSE.toNanos());
        return cluster.members().otherServersUp().stream()
                .filter(id -> !draining.contains(id) && !refusedAt.containsKey(id))
                .toList();
    }

    /** Returns the number of sessions of failed nodes that still depend on this node. */
    public int orphanedCount() {
        return (int) orphaned.values().stream().filter(this::isUnchanged).count();
    }

    /** Returns whether a session is moving to this node, or a peer may still need this node to restore one. */
    public boolean isInProgress() {
        return migration.hasIncoming() || !inFlight.isEmpty() || !outgoingMoves.isEmpty();
    }

    /**
     * Returns whether no peer is available to adopt sessions, because each one is down, is draining or has just
     * refused. This happens when the whole cluster is stopping.
     */
    public boolean isRefusedByAll() {
        return peers().isEmpty();
    }

    private static byte[] write(Binding binding) {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, binding.account());
        StanzaCodec.text(out, binding.resource());
        StanzaCodec.text(out, binding.node().value());
        StanzaCodec.text(out, binding.session());
        return ByteBufUtil.getBytes(out.writeBoolean(binding.waiting()));
    }

    /**
     * Decodes an adoption request. It contains only the session's identity and location, because a move needs nothing
     * else.
     */
    private static Binding read(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        return new Binding(
                StanzaCodec.text(in),
                StanzaCodec.text(in),
                new NodeId(StanzaCodec.text(in)),
                StanzaCodec.text(in),
                new byte[0],
                0,
                in.readBoolean(),
                false);
    }
}
