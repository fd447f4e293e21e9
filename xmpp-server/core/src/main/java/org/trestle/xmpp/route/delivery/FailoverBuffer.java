package org.trestle.xmpp.route.delivery;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.custody.BufferedRecipient;
import org.trestle.xmpp.custody.WaitingStanzas;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.QueueSequence;
import org.trestle.xmpp.route.bus.QueueTicket;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;

/**
 * Buffers stanzas for a session whose node was lost and whose client has not resumed yet. Each event loop buffers its
 * own stanzas and later releases them in their original order. If the client does not resume soon, the standby node
 * adopts the session and receives the buffered stanzas. New stanzas also wait here during an
 * {@linkplain UnsettledMoves unsettled move}, and forwarded ones while a login on this node replaces their session.
 *
 * <p>An event loop buffers at most 16 MiB for all sessions. Results, errors and unavailable presence get another MiB for each recipient, and
 * beyond that the session ends.
 */
public final class FailoverBuffer implements ClusterSessionDirectory.Listener {
    /** The buffer limit of one event loop. */
    private static final long MAX_LOOP_BYTES = 16 << 20;

    /** The buffer limit of one event loop for one session. */
    private static final long MAX_SESSION_BYTES = 8 << 20;

    /** A recipient that is resuming at the same time usually needs less than this, and then moves only once. */
    private static final Duration ADOPTION_DELAY = Duration.ofMillis(250);

    /** Receives the stanzas that are released from the buffer. */
    public interface Listener {
        void deliver(Binding to, RecipientSelectionMode recipient, Envelope envelope);

        void ended(String session, RecipientSelectionMode recipient, Envelope envelope);

        /** Refuses a stanza that does not fit. On any other route, it would overtake the buffered ones. */
        void overflowed(RecipientSelectionMode recipient, Envelope envelope);
    }

    private record BufferedStanza(RecipientSelectionMode recipient, Envelope envelope, RoutingCharge charge) {}

    /** The stanzas for one session. */
    private static final class SessionQueue {
        final Queue<BufferedStanza> all = new ArrayDeque<>();
        final Set<Jid> senders = new HashSet<>();

        final CompletableFuture<Void> released = new CompletableFuture<>();

        final Binding recipient;
        final boolean isForService;
        long bytes;

        /** Whether a stanza has come from another node or was returned. Such a stanza does not wait for a move to settle. */
        boolean hasRelayed;

        /** Whether a later stanza on another path waits for this queue, so that the session must not wait for its client. */
        boolean needsAdoption;

        SessionQueue(Binding recipient, boolean isForService) {
            this.recipient = recipient;
            this.isForService = isForService;
        }
    }

    /** The stanzas that one event loop has buffered, by session. Only that event loop modifies them. */
    private static final class LoopBuffer {
        final Map<String, SessionQueue> bySession = new ConcurrentHashMap<>();
        /** The queues that hold a message of each sender, or any of its stanzas for a service account or a moving session. */
        final Map<Jid, Set<SessionQueue>> bySender = new HashMap<>();

        long bytes;
    }

    private final ClusterSessionDirectory directory;
    private final NodeBus bus;
    private final Supplier<NodeId> self;
    private final UnsettledMoves moves;
    private final SessionMemoryBudgets memory;
    private final Endpoints endpoints;
    private final Function<Jid, List<Jid>> sendersOf;
    private final JidPriorityClassifier priorities;
    private final Listener listener;
    private final Timers timers;
    private final Set<String> overrun = ConcurrentHashMap.newKeySet();
    private final Map<EventExecutor, LoopBuffer> buffersByLoop = new ConcurrentHashMap<>();

    private final WaitingStanzas waiting;
    private final QueueSequence sequence = new QueueSequence();
    private volatile Consumer<Binding> adopter = session -> {};

    /**
     * @param sendersOf returns the real addresses behind the {@code from} of a message, which may be an occupant JID
     */
    public FailoverBuffer(RouterDependencies dependencies, Function<Jid, List<Jid>> sendersOf, Listener listener) {
        this.priorities = dependencies.priorities();
        this.memory = dependencies.memory();
        this.directory = dependencies.cluster().directory();
        this.bus = dependencies.cluster().bus();
        this.self = dependencies.cluster()::self;
        this.moves = new UnsettledMoves(bus, dependencies.cluster().tables(), dependencies.endpoints()::loops, self);
        this.endpoints = dependencies.endpoints();
        this.sendersOf = sendersOf;
        this.listener = listener;
        this.timers = dependencies.timers();
        this.waiting = dependencies.waiting();
    }

    /**
     * Buffers a stanza for a session that is failing over, or refuses it if the buffer is full. Returns false if the
     * session is not failing over. In that case, any stanzas that were buffered for it earlier are delivered first, to preserve the
     * order.
     *
     * @param mayBeArriving whether the stanza was routed to this node although the session is not registered here. The
     *     stanza is then buffered if the session is migrating to this node.
     */
    boolean buffer(Binding to, RecipientSelectionMode recipient, Envelope envelope, boolean mayBeArriving) {
        if (bus.hasPendingReturns()) {
            bus.returnFramesNow(); // Reroute the older stanzas that the node bus could not deliver first.
        }
        boolean mustWait = to.waiting()
                || (mayBeArriving && isIncoming(to, envelope))
                || (envelope.hops() == 0 && moves.delays(to.session()));
        if (!mustWait && buffersByLoop.isEmpty()) {
            return false;
        }
        EventExecutor loop = bus.loop();
        if (!loop.inEventLoop()) {
            if (mustWait) {
                loop.execute(() -> redeliver(BufferedRecipient.of(to, recipient), envelope));
            }
            return mustWait;
        }
        LoopBuffer buffered = buffersByLoop.get(loop);
        if (!mustWait) {
            if (buffered != null) {
                release(loop, to);
            }
            return false;
        }
        if (buffered == null || !buffered.bySession.containsKey(to.session())) {
            bus.returnFramesNow(); // Buffer the older stanzas that the node bus could not deliver first.
        }
        LoopBuffer loopBuffer = buffersByLoop.getOrDefault(loop, new LoopBuffer());
        SessionQueue queue = loopBuffer.bySession.get(to.session());
        if (queue == null) {
            queue = new SessionQueue(to, priorities.of(Jid.of(to.account())) == Priority.RESERVED);
        }
        int size = envelope.stanza().footprint();
        long maxLoopBytes = envelope.priority().shareOf(MAX_LOOP_BYTES);
        RoutingCharge charge = loopBuffer.bytes + size > maxLoopBytes
                ? null
                : envelope.tryCharge(memory, queue.bytes, MAX_SESSION_BYTES);
        if (charge == null && envelope.mustArrive()) {
            charge = memory.tryAcquireRouting(
                    envelope.stanza(),
                    envelope.source(),
                    Priority.RESERVED,
                    queue.bytes,
                    MAX_SESSION_BYTES + Envelope.QUEUE_RESERVE_BYTES);
            if (charge == null) {
                endOverrunSession(to);
            }
        }
        if (charge == null) {
            listener.overflowed(recipient, envelope);
            return true;
        }
        loopBuffer.bytes += size;
        queue.bytes += size;
        queue.hasRelayed |= envelope.hops() > 0;
        queue.all.add(new BufferedStanza(recipient, withTicket(to, recipient, envelope, loop), charge));
        Jid from = envelope.stanza().from();
        if ((queue.isForService || !to.waiting() || envelope.stanza() instanceof Message) && from != null) {
            for (Jid sender : sendersOf.apply(from)) {
                queue.senders.add(sender);
                loopBuffer
                        .bySender
                        .computeIfAbsent(sender, first -> new LinkedHashSet<>())
                        .add(queue);
            }
        }
        loopBuffer.bySession.put(to.session(), queue);
        buffersByLoop.put(loop, loopBuffer);
        if (!isStillWaiting(to, envelope)) {
            loop.execute(() -> release(loop, to));
        }
        return true;
    }

    /**
     * Returns whether a stanza's recipient is about to appear on this node, by a move or a new login. The previous session's node can
     * apply that login first, and would return the stanza until it exceeds the hop limit. A stanza that comes straight from its sender
     * is still forwarded once, because the login may fail.
     */
    private boolean isIncoming(Binding to, Envelope envelope) {
        return endpoints.isExpected(to.session())
                || (envelope.hops() > 1 && !to.node().equals(self.get()) && endpoints.isBeingReplaced(to));
    }

    /** Returns the envelope to buffer, with the ticket that the buffer must release. */
    private Envelope withTicket(Binding to, RecipientSelectionMode recipient, Envelope envelope, EventExecutor loop) {
        if (!envelope.ticket().isOwed() && !needsCustody(to, recipient, envelope)) {
            return envelope.withTicket(QueueTicket.NONE);
        }
        // The number of a presence tells its recipient that it was directed.
        Envelope numbered = envelope.stanza() instanceof Presence ? envelope : sequence.numbered(envelope);
        return numbered.withTicket(
                waiting.add(envelope, numbered, BufferedRecipient.of(to, recipient), loop, () -> {}));
    }

    /**
     * Returns whether a buffered stanza must not be acknowledged while only this node has it. A copy of a presence for a session that waits
     * on its standby does not count, unless it is unavailable: nothing else would end the directed presence of a session that continues.
     */
    private static boolean needsCustody(Binding to, RecipientSelectionMode recipient, Envelope envelope) {
        boolean isRepeatable = envelope.stanza() instanceof Presence presence
                && !(presence.type() == Presence.Type.UNAVAILABLE && envelope.source() instanceof ClientSession)
                && (envelope.sequenceNumber() == 0 || (recipient == RecipientSelectionMode.EACH && to.waiting()));
        return !isRepeatable && WaitingStanzas.isAcknowledged(envelope);
    }

    /** Ends a session that would miss a stanza unnoticed, as a full queue does on its node. Its client logs in again. */
    private void endOverrunSession(Binding session) {
        if (overrun.add(session.session())) {
            Retry.whileNeeded(
                    timers,
                    () -> overrun.contains(session.session()),
                    () -> directory
                            .unbind(session.account(), session.resource(), session.session())
                            .thenRun(() -> overrun.remove(session.session())));
        }
    }

    /**
     * Returns whether the session is still failing over, according to the current directory. A new queue needs this
     * check: if the session moved just before the queue was created, no later event would deliver the queued stanzas.
     */
    private boolean isStillWaiting(Binding read, Envelope envelope) {
        Binding now = directory.binding(read.account(), read.resource());
        return now != null
                && now.session().equals(read.session())
                && (now.waiting() || (now.node().equals(read.node()) && isIncoming(read, envelope)));
    }

    /**
     * Releases the stanzas that the caller's event loop has buffered for a session whose failover is over. The task that
     * would release them may be queued behind the caller's stanza, which must not overtake them.
     */
    void releaseEarlier(Binding of) {
        if (!buffersByLoop.isEmpty()) {
            EventExecutor loop = bus.loop();
            if (loop.inEventLoop()) {
                release(loop, of);
            }
        }
    }

    /**
     * Releases the stanzas for a session. During an unsettled move, those of local senders are buffered again. Must be called
     * on {@code loop}.
     */
    private void release(EventExecutor loop, Binding of) {
        LoopBuffer loopBuffer = buffersByLoop.get(loop);
        SessionQueue buffered = loopBuffer == null ? null : loopBuffer.bySession.get(of.session());
        if (loopBuffer == null || buffered == null || (!buffered.hasRelayed && moves.delays(of.session()))) {
            return;
        }
        loopBuffer.bySession.remove(of.session());
        if (loopBuffer.bySession.isEmpty()) {
            buffersByLoop.remove(loop); // Deliveries take a fast path while this map is empty.
        }
        loopBuffer.bytes -= buffered.bytes;
        buffered.all.forEach(each -> each.charge.release());
        for (Jid sender : buffered.senders) {
            loopBuffer.bySender.computeIfPresent(
                    sender, (key, queues) -> queues.remove(buffered) && queues.isEmpty() ? null : queues);
        }
        buffered.all.forEach(each -> redeliver(BufferedRecipient.of(of, each.recipient), each.envelope));
        buffered.released.complete(null);
        List<QueueTicket> tickets = buffered.all.stream()
                .map(each -> each.envelope.ticket())
                .filter(ticket -> !ticket.equals(QueueTicket.NONE))
                .toList();
        if (!tickets.isEmpty()) {
            bus.onAcknowledged(() -> tickets.forEach(QueueTicket::release));
        }
    }

    /** Returns the sessions for which stanzas are buffered. Thread-safe. */
    List<Binding> recipients() {
        return buffersByLoop.values().stream()
                .flatMap(loopBuffer -> loopBuffer.bySession.values().stream())
                .map(queue -> queue.recipient)
                .toList();
    }

    /**
     * Returns a stage that completes when the buffered stanzas of this sender for a matching account have been released, or
     * null if there are none. For a user's session that waits on a standby, only messages count. That session is adopted unless it resumes at once.
     * Must be called on the sender's event loop.
     */
    public @Nullable CompletionStage<?> awaitRelease(
            EventExecutor loop, Jid sender, boolean servicesOnly, Predicate<String> account) {
        LoopBuffer loopBuffer = buffersByLoop.isEmpty() ? null : buffersByLoop.get(loop);
        if (loopBuffer != null) {
            for (SessionQueue queue : loopBuffer.bySender.getOrDefault(sender, Set.of())) {
                if ((queue.isForService || !servicesOnly) && account.test(queue.recipient.account())) {
                    if (!queue.needsAdoption) {
                        queue.needsAdoption = true;
                        adoptUnlessReleased(queue);
                    }
                    return queue.released;
                }
            }
        }
        return null;
    }

    private void adoptUnlessReleased(SessionQueue queue) {
        timers.after(ADOPTION_DELAY, () -> {
            if (!queue.released.isDone()) {
                adoptIfWaiting(BufferedRecipient.of(queue.recipient, RecipientSelectionMode.ONLY));
                adoptUnlessReleased(queue);
            }
        });
    }

    /** Moves a session that waits on its standby to this node. Thread-safe. */
    private void adoptIfWaiting(BufferedRecipient session) {
        Binding now = bindingOf(session);
        if (now != null && now.waiting()) {
            adopter.accept(now);
        }
    }

    /** See {@link FailoverRouting#setAdopter}. */
    void setAdopter(Consumer<Binding> task) {
        adopter = task;
    }

    private @Nullable Binding bindingOf(BufferedRecipient session) {
        Binding now = directory.binding(session.account(), session.resource());
        return now != null && now.session().equals(session.session()) ? now : null;
    }

    /** Routes a stanza that this node or another one has buffered. It is buffered again while its session fails over. */
    void redeliver(BufferedRecipient to, Envelope envelope) {
        Binding now = bindingOf(to);
        if (now != null) {
            listener.deliver(now, to.mode(), envelope);
        } else {
            listener.ended(to.session(), to.mode(), envelope);
        }
    }

    /** Releases the stanzas that any event loop has buffered for a session. Thread-safe. */
    void releaseAll(Binding of) {
        buffersByLoop.forEach((loop, loopBuffer) -> {
            if (loopBuffer.bySession.containsKey(of.session())) {
                loop.execute(() -> release(loop, of));
            }
        });
    }

    @Override
    public void moved(Binding before, Binding after) {
        if (!before.waiting() && !before.node().equals(self.get())) {
            moves.add(after.session(), before.node(), after.node(), loop -> release(loop, after));
        } else if (!before.waiting() && endpoints.get(after.session()) instanceof ClientSession local) {
            moves.addDeparture(local, loop -> release(loop, after));
        }
        releaseAll(after);
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.@Nullable Cause cause) {
        moves.remove(binding.session());
        overrun.remove(binding.session());
        releaseAll(binding);
    }
}
