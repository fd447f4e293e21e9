package org.trestle.xmpp.heir;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Budget;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.ManagementLimits;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionCopy;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * Holds the replicas of other nodes' sessions. When a session moves, it hands the state to the session's new node, from
 * the replica or from the local session. Thread-safe.
 */
final class CopyKeeper implements Directory.Listener, Endpoints.Absent {
    static final int OVER = 0;
    static final int WHOLE = 1;

    /** How long the state of a moved session is kept for a late request. */
    static final Duration ASKED = Duration.ofSeconds(30);

    private static final String AT = " at ";
    private static final int HANDOVER_SHARE_DIVISOR = 8;
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration ROUND = Duration.ofMinutes(1);

    private final Cluster cluster;
    private final Directory directory;
    private final Endpoints endpoints;
    private final Switchboard switchboard;
    private final Timers timers;
    private final ManagementLimits limits;
    private final ReplicaTable copies;
    private final ReplicaRecovery recovery;
    /** For each session, the node that sent its replica. */
    private final Map<String, NodeId> sources = new ConcurrentHashMap<>();

    private final HandoverCache handovers;

    /** The payload of the previous room stanza, which the replicas of a room's occupants share. Confined to the thread that applies the log. */
    private @Nullable Payload lastFromLog;

    private volatile boolean over;
    private volatile boolean hasServed;

    /** @param limits bound the stanzas that one replica may queue */
    CopyKeeper(
            Cluster cluster,
            Endpoints endpoints,
            Switchboard switchboard,
            Timers timers,
            ManagementLimits limits,
            Budget budget,
            PeerPriorities priorities) {
        this.cluster = cluster;
        this.directory = cluster.directory();
        this.endpoints = endpoints;
        this.switchboard = switchboard;
        this.timers = timers;
        this.limits = limits;
        this.copies = new ReplicaTable(budget, priorities, this::discarded);
        this.recovery = new ReplicaRecovery(cluster, endpoints, budget, timers);
        this.handovers = new HandoverCache(timers, ASKED, budget.limit() / HANDOVER_SHARE_DIVISOR);
    }

    @Override
    public boolean keeps(String session) {
        return copies.containsKey(session);
    }

    /** Applies a frame of replication records. */
    void hear(NodeId from, ByteBuf frame) {
        while (frame.isReadable()) {
            String session = StanzaBytes.text(frame);
            int kind = frame.getByte(frame.readerIndex());
            if (kind == OVER) {
                frame.skipBytes(1);
                copies.remove(session);
            } else if (kind == WHOLE) {
                frame.skipBytes(1);
                copies.put(session, SessionCopy.read(frame));
                sources.put(session, from);
                endpoints.changed();
            } else {
                SessionCopy known = copies.get(session);
                SessionCopy listener = known == null ? SessionCopy.unknown() : known;
                synchronized (listener) {
                    listener.hear(frame);
                }
                copies.changed(session);
            }
        }
    }

    /** Called on the thread that applies the log. */
    @Override
    @SuppressWarnings("ReferenceEquality") // Only the same object shares its memory.
    public void tell(String session, Stanza stanza, long entry, int place) {
        SessionCopy known = copies.get(session);
        if (known == null) {
            return;
        }
        boolean fits;
        synchronized (known) {
            fits = known.tell(stanza, entry, place, stanza.content() == lastFromLog, limits);
        }
        lastFromLog = stanza.content();
        if (fits) {
            copies.changed(session);
        } else if (copies.remove(session) != null) {
            discarded(session, known);
        }
    }

    /** Ends a session whose only copy was this replica. For any other session, a new replica is requested later. */
    private void discarded(String session, SessionCopy replica) {
        Binding binding = binding(replica, session);
        if (binding == null) {
            return;
        }
        if (binding.waiting() && binding.node().equals(cluster.self())) {
            end(binding);
            cluster.bus().loop().execute(() -> {
                synchronized (replica) {
                    replica.undelivered(switchboard, session);
                }
            });
        } else {
            recovery.add(binding);
        }
    }

    private void end(Binding binding) {
        directory
                .unbind(binding.account(), binding.resource(), binding.session())
                .whenComplete((done, failure) -> {
                    if (failure != null && !over) {
                        timers.after(RETRY, () -> end(binding));
                    }
                });
    }

    private @Nullable Binding binding(SessionCopy copy, String session) {
        Binding binding = Jid.parse(copy.address()) instanceof FullJid jid
                ? directory.binding(jid.bareJid().toString(), jid.resource())
                : null;
        return binding != null && binding.session().equals(session) ? binding : null;
    }

    /**
     * Called when this node starts serving. Moves before that are replayed log entries, whose replicas were lost with
     * the previous process.
     */
    void serves() {
        hasServed = true;
    }

    /**
     * Returns the ID by which both nodes refer to the move that the log is applying now. Earlier releases identify a
     * move by the session alone.
     */
    String move(String session) {
        return cluster.level() >= Cluster.LASTING_HEIRS ? session + AT + directory.position() : session;
    }

    /**
     * Returns the encoded state of a session that moves away from here. If the move ID is not unique, the state can be
     * fetched only once.
     */
    CompletionStage<byte[]> given(String move) {
        return handovers.fetch(move, move.contains(AT));
    }

    /**
     * Returns the future for the state of a move. The request may arrive before or after this node applies the move.
     */
    private CompletableFuture<byte[]> answer(String move) {
        return handovers.state(move);
    }

    private void give(String move, SessionCopy copy, int committed) {
        ByteBuf out = Unpooled.buffer(512);
        synchronized (copy) {
            copy.committed(committed);
            copy.writeForHandover(out);
        }
        answer(move).complete(ByteBufUtil.getBytes(out));
    }

    private static IllegalStateException notKnown() {
        return new IllegalStateException("this node has neither the session nor a replica of it");
    }

    /** Records the session's previous node, because its first snapshot may still be in flight. */
    @Override
    public void waits(Binding before, Binding after) {
        if (after.node().equals(cluster.self())) {
            sources.put(after.session(), before.node());
        }
    }

    @Override
    public void moved(Binding before, Binding after) {
        String session = before.session();
        if (!hasServed || !before.node().equals(cluster.self())) {
            return;
        }
        String move = move(session);
        NodeId source = sources.get(session);
        int committed = endpoints.lastCommitted(session);
        // A session that waits on its own node, which has recovered from fencing, is handed over like a connected one.
        if (endpoints.get(session) instanceof ClientSession here
                && (!before.waiting() || cluster.self().equals(source))) {
            endpoints.inLogOrder(here, () -> here.whenRestored(() -> handOver(move, here, committed)));
        } else if (before.waiting() && source != null) {
            SessionCopy known = copies.get(session);
            if (known != null) {
                synchronized (known) {
                    known.stopTelling(); // The session's new node reads the log itself.
                }
            }
            cluster.bus().whenSilent(source, () -> {
                SessionCopy all = copies.remove(session);
                if (all != null) {
                    give(move, all, committed);
                } else {
                    answer(move).completeExceptionally(notKnown());
                }
            });
        } else {
            answer(move).completeExceptionally(notKnown());
        }
    }

    private void handOver(String move, ClientSession session, int committed) {
        if (session.isClosed()) {
            answer(move).completeExceptionally(notKnown());
            return;
        }
        SessionCopy copy = session.copy();
        session.giveAway();
        give(move, copy, committed);
    }

    @Override
    public void unbound(Binding binding, Directory.Cause cause) {
        SessionCopy known = copies.remove(binding.session());
        if (known != null && binding.waiting() && binding.node().equals(cluster.self())) {
            cluster.bus().loop().execute(() -> known.undelivered(switchboard, binding.session()));
        }
    }

    /** Starts the periodic removal of replicas whose sessions ended unnoticed. */
    void begin() {
        timers.after(ROUND, () -> {
            if (!over) {
                copies.removeIf((session, replica) -> binding(replica, session) == null);
                sources.keySet().removeIf(session -> !copies.containsKey(session) && endpoints.get(session) == null);
                begin();
            }
        });
    }

    void close() {
        over = true;
        recovery.close();
    }
}
