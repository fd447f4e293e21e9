package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.StateFullException;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.custody.WaitingStanzas;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.ReturnCause;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.pool.PoolDecision;
import org.trestle.xmpp.pool.PoolRouter;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.QueueSequence;
import org.trestle.xmpp.route.bus.QueueTicket;
import org.trestle.xmpp.route.component.ComponentTransfers.Transfer;
import org.trestle.xmpp.route.delivery.AwaitedComponents;
import org.trestle.xmpp.route.delivery.OpenRequestTracker;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.session.ClientSession;

/**
 * The stanzas of one event loop for one component, from their arrival until a connection of the component confirms them. The
 * older part of the queue has been sent to one connection, on this node or another. The newer part waits for a connection, or
 * for the receipts of one that is no longer active. If a connection is lost, its part is sent again, so the order never
 * changes. A pool has a queue for each call. Confined to the event loop.
 *
 * <p>If the component returns on another node while a sender has nearly its whole share of {@code routing-queues} waiting, that node may
 * return some of the stanzas with {@code resource-constraint}.
 */
final class ComponentQueue {
    /** The limit while the queue waits for a connection. A component that reads slowly has that of any stream. */
    private static final long MAX_BYTES = 32 << 20;

    /** How long a connection that is no longer the active one may take to confirm its next stanza. */
    private static final int RECEIPT_TIMEOUT_SECONDS = 10;

    /** Any other condition would tell a client that it is no longer in its room (XEP-0410 3.2). */
    private static final StanzaError UNDECIDED =
            StanzaError.of(StanzaError.Condition.REMOTE_SERVER_TIMEOUT, ReturnCause.NOT_CONNECTED_TEXT);

    /** What all queues of a node share. */
    record Services(
            ComponentConnectionSelector connections,
            ComponentTransfers transfers,
            QueueSequence sequence,
            WaitingStanzas waiting,
            OpenRequestTracker requests,
            SessionMemoryBudgets memory,
            StanzaBouncer bounces,
            ComponentTrafficRegistry traffic,
            BridgeHandover handover,
            PoolRouter pools,
            LocalDomains domains,
            SessionLimits limits,
            Timers timers) {}

    private static final class Entry {
        /** The stanza with its sender's sequence number, if it has one. */
        final Envelope envelope;

        /** The stanza with a sequence number that stays the same when it is sent again. */
        final Envelope numbered;

        final RoutingCharge charge;
        final QueueTicket ticket;
        final long sinceNanos;
        boolean wasSent;

        /** Whether a connection had no room for the stanza. The next one must not get it, but the error may have been lost. */
        boolean wasRefused;

        /** What must complete before a pool's stanza can be sent, or null. */
        @Nullable
        CompletableFuture<?> awaited;

        /** Whether the former owner of the stanza's call has received it, while that is being asked. */
        @Nullable
        CompletableFuture<Boolean> isDuplicate;

        Entry(Envelope envelope, Envelope numbered, RoutingCharge charge, QueueTicket ticket, long sinceNanos) {
            this.ticket = ticket;
            this.sinceNanos = sinceNanos;
            this.numbered = numbered;
            this.envelope = envelope;
            this.charge = charge;
        }

        /** Returns whether another node sends the stanza again, because the sender continues there or that node has taken it over. */
        boolean willBeResent() {
            if (ticket.isOwed() || ticket.isAbandoned()) {
                return ticket.isAbandoned();
            }
            return (envelope.sequenceNumber() != 0 || envelope.stanza() instanceof Presence)
                    && envelope.source() instanceof Endpoint sender
                    && sender.willResend()
                    && !isOfEndedSession();
        }

        /** A sender that has left may have claimed a copy from the standby, without this node's knowledge. */
        boolean mayArrive() {
            return wasSent || (ticket.isOwed() && envelope.source() instanceof Endpoint sender && sender.willResend());
        }

        /** An ended session has no next node, and its standby does nothing if this node regains its quorum in time. */
        private boolean isOfEndedSession() {
            return !(envelope.stanza() instanceof Presence)
                    && envelope.source() instanceof ClientSession session
                    && session.lifecycle().hasEndedHere();
        }

        boolean isOwedAnError() {
            Stanza stanza = envelope.stanza();
            boolean hasError =
                    stanza instanceof Iq iq ? iq.isRequest() : stanza instanceof Message && !stanza.isError();
            return hasError && !willBeResent() && !isRevoked();
        }

        /** Presence is exempt, because the component must learn that its sender has left. */
        boolean isRevoked() {
            return envelope.source() != null
                    && envelope.source().isRevoked()
                    && !(envelope.stanza() instanceof Presence);
        }
    }

    private final String domain;

    /** The component's domain, or one of its calls. */
    private final Jid address;

    private final EventExecutor loop;
    private final Services services;
    private final ComponentTraffic traffic;
    private final Deque<Entry> unconfirmed = new ArrayDeque<>();
    private final Deque<Entry> unsent = new ArrayDeque<>();
    private final Runnable collectReceipts = this::removeConfirmed;

    /** The sequence IDs of the unsent stanzas. */
    private final Set<String> waitingSenders = new HashSet<>();

    /** The transfer that carries the unconfirmed stanzas. */
    private @Nullable Transfer transfer;

    private long bytes;
    private int secondsWithoutReceipt;
    private boolean isAdvancing;
    private boolean hasAwaitedReconnect;

    /** Whether a stanza that cannot be returned was discarded, and the component has yet to be told. */
    private boolean hasUnreportedLoss;

    ComponentQueue(Jid address, EventExecutor loop, Services services) {
        this.domain = address.domain();
        this.address = address;
        this.loop = loop;
        this.services = services;
        this.traffic = services.traffic.of(domain);
    }

    /** Appends a stanza, and sends it unless it has to wait. Returns it to its sender if there is no room. */
    void add(Envelope envelope) {
        if (envelope.stanza() instanceof Iq iq
                && envelope.hops() == 0
                && envelope.source() instanceof ClientSession sender) {
            sender.timeRequest(iq, traffic);
        }
        removeConfirmed();
        boolean awaitsOnlyReader = unsent.isEmpty() && !unconfirmed.isEmpty();
        long maxBytes = awaitsOnlyReader ? services.limits.maxExcessBytes() : MAX_BYTES;
        RoutingCharge charge = envelope.tryCharge(services.memory, bytes, maxBytes);
        if (charge == null) {
            charge = services.memory.tryAcquireBurst(envelope.stanza(), envelope.priority(), bytes, maxBytes, age());
        }
        if (charge != null) {
            bytes += charge.bytes();
            Envelope numbered = services.sequence.numbered(envelope);
            QueueTicket ticket = services.waiting.add(envelope, numbered, null, loop, collectReceipts);
            unsent.add(new Entry(envelope, numbered, charge, ticket, services.timers.nanos()));
            advance();
            if (!unsent.isEmpty()) {
                waitingSenders.add(envelope.session());
            }
        } else if (services.connections.of(domain).isEmpty()) {
            services.connections.recordBounced(domain);
            refuse(envelope, StanzaBouncer.COMPONENT_DISCONNECTED);
        } else {
            refuse(envelope, StanzaBouncer.QUEUE_FULL);
        }
    }

    private void refuse(Envelope envelope, StanzaError noRoom) {
        hasUnreportedLoss |= envelope.mustArrive();
        services.requests.onLeftQueue(envelope, null);
        services.bounces.bounce(envelope, noRoom);
    }

    /** Sends the stanzas that need not wait any longer. It is called whenever that may have changed. */
    void advance() {
        if (isAdvancing) {
            return; // An error for one of the component's own stanzas has been added. The outer call sends it.
        }
        isAdvancing = true;
        try {
            removeConfirmed();
            if (transfer != null
                    && (services.transfers.isInterrupted(transfer) || services.connections.isClosed(transfer.to()))) {
                rewind();
            }
            if (services.connections.isStopping()) {
                returnQueued();
            }
            while (!unsent.isEmpty() && handleNext()) {
                hasAwaitedReconnect &= !unsent.isEmpty();
            }
            if (unsent.isEmpty() && !waitingSenders.isEmpty()) {
                waitingSenders.clear();
            }
        } finally {
            isAdvancing = false;
        }
    }

    /**
     * Returns the messages and requests, which would be lost with the last node, and counts them. Answers and presence stay, because
     * they have no error.
     */
    int returnQueued() {
        removeConfirmed();
        if (unconfirmed.stream().anyMatch(Entry::isOwedAnError)) {
            rewind();
        }
        List<Entry> returned = unsent.stream().filter(Entry::isOwedAnError).toList();
        unsent.removeAll(new HashSet<>(returned));
        returned.forEach(each -> refuse(each, ReturnCause.SERVER_STOPPED));
        return returned.size();
    }

    /** Sends, returns or discards the oldest unsent stanza. Returns false if it has to wait. */
    private boolean handleNext() {
        Entry next = unsent.element();
        if (next.willBeResent() || next.isRevoked()) {
            services.requests.onLeftToSender(next.envelope);
            release(unsent.remove(), null).release();
            return true;
        }
        if (next.wasRefused) {
            return refuseNext(StanzaBouncer.QUEUE_FULL.withUnknownOutcome());
        }
        if (services.handover.imitatesRequest(domain, next.envelope.stanza())) {
            return refuseNext(BridgeHandover.RESERVED_ID);
        }
        if (services.pools.isPool(domain)) {
            return handleInPool(next);
        }
        return switch (services.handover.admit(domain, next.envelope.stanza())) {
            case SEND -> sendNext(next, services.connections.of(domain));
            case WAIT -> false;
            case REFUSE -> refuseNext(BridgeHandover.NOT_READY);
            case DISCARD -> refuseNext(null);
        };
    }

    private boolean handleInPool(Entry next) {
        CompletableFuture<?> awaited = next.awaited;
        if (awaited != null && !awaited.isDone()) {
            return false;
        }
        next.awaited = null;
        Throwable failure = awaited == null
                ? null
                : awaited.handle((done, thrown) -> thrown).getNow(null);
        if (failure != null) {
            Throwable cause = FailureCauses.cause(failure);
            // Without a quorum, the next tick tries again.
            return cause instanceof StanzaErrorException refusal
                    ? refuseNext(refusal.error())
                    : cause instanceof StateFullException && refuseNext(StanzaBouncer.QUEUE_FULL);
        }
        return switch (services.pools.decide(next.envelope, next.wasSent)) {
            case PoolDecision.Send send -> sendUnlessDuplicate(next, send.session());
            case PoolDecision.Wait wait -> {
                CompletionStage<?> progress = wait.progress();
                if (progress != null) {
                    next.awaited = progress.toCompletableFuture();
                    next.awaited.whenComplete((done, thrown) -> ComponentRouter.execute(loop, this::advance));
                }
                yield false;
            }
            case PoolDecision.Refuse refuse -> refuseNext(refuse.error());
            case PoolDecision.NoInstance _ -> sendNext(next, List.of());
        };
    }

    private boolean sendUnlessDuplicate(Entry next, String session) {
        CompletableFuture<Boolean> isDuplicate = next.isDuplicate;
        if (isDuplicate == null) {
            isDuplicate = services.pools.hasReachedFormerOwner(next.envelope);
            if (!isDuplicate.isDone()) {
                next.isDuplicate = isDuplicate;
                isDuplicate.thenRun(() -> ComponentRouter.execute(loop, this::advance));
            }
        }
        if (!isDuplicate.isDone()) {
            return false;
        }
        next.isDuplicate = null; // The call may move again before the stanza is sent.
        return isDuplicate.getNow(false) ? refuseNext(null) : sendNext(next, services.connections.of(domain, session));
    }

    /** Returns the oldest unsent stanza, or discards it if the error is null. The result is always true. */
    private boolean refuseNext(@Nullable StanzaError error) {
        refuse(unsent.remove(), error);
        return true;
    }

    private void refuse(Entry refused, @Nullable StanzaError error) {
        QueueTicket ticket = release(refused, null);
        if (error == null) {
            ticket.release();
        } else {
            ticket.refuse(
                    refused.mayArrive() && !refused.wasRefused ? forUnknownOutcome(error) : error,
                    task -> ComponentRouter.execute(loop, task),
                    qualified -> services.bounces.bounce(refused.envelope, qualified));
        }
    }

    private static StanzaError forUnknownOutcome(StanzaError error) {
        return error.equals(ReturnCause.SERVER_STOPPED) ? error.withUnknownOutcome() : StanzaBouncer.COMPONENT_LOST;
    }

    /** Answers the requests and joins that have waited for long. The component may have died, and their senders are waiting. */
    private void refuseOverdueRequests() {
        long limit = services.timers.nanos() - AwaitedComponents.SHORT_WAIT.toNanos();
        List<Entry> overdue = new ArrayList<>();
        unsent.removeIf(each -> each.sinceNanos - limit <= 0
                && expectsAnswer(each.envelope.stanza())
                && !each.willBeResent()
                && !each.isRevoked()
                && overdue.add(each));
        for (Entry each : overdue) {
            services.connections.recordBounced(domain);
            refuse(each, isSelfPing(each.envelope.stanza()) ? UNDECIDED : StanzaBouncer.COMPONENT_DISCONNECTED);
        }
    }

    private static boolean expectsAnswer(Stanza stanza) {
        return switch (stanza) {
            case Iq iq -> iq.isRequest();
            case Presence presence -> presence.type() == Presence.Type.AVAILABLE && Muc.expectsAnswer(presence);
            case Message _ -> false;
        };
    }

    private static boolean isSelfPing(Stanza stanza) {
        return stanza.to() instanceof FullJid && stanza.content().hasChild("ping", "urn:xmpp:ping");
    }

    private boolean sendNext(Entry next, List<ComponentConnectionEntry> connections) {
        for (ComponentConnectionEntry connection : connections) {
            if (!isTransferTo(connection) && awaitsReceipts()) {
                return false;
            }
            if (!services.transfers.admits(connection, next.envelope)) {
                hasUnreportedLoss |= next.envelope.mustArrive();
                return refuseNext(StanzaBouncer.QUEUE_FULL);
            }
            if (send(connection)) {
                return true;
            }
        }
        if (awaitsReceipts()) {
            return false;
        }
        if (services.connections.mayReconnect(domain)) {
            hasAwaitedReconnect |= services.connections.isReconnecting(domain);
            return false;
        }
        if (!services.pools.isPool(domain) && !connections.containsAll(services.connections.of(domain))) {
            return false; // The component has returned since the list was read, and its connection advances the queue.
        }
        if (hasAwaitedReconnect) {
            services.connections.recordBounced(domain);
        }
        return refuseNext(StanzaBouncer.COMPONENT_DISCONNECTED);
    }

    private boolean isTransferTo(ComponentConnectionEntry connection) {
        return transfer != null && transfer.to().connection().equals(connection.connection());
    }

    /** Returns whether stanzas are unconfirmed. If so, the next receipt advances the queue. */
    private boolean awaitsReceipts() {
        if (transfer != null && !unconfirmed.isEmpty()) {
            transfer.reportNextReceipt();
            removeConfirmed();
        }
        return !unconfirmed.isEmpty();
    }

    /** Sends the oldest unsent stanza. Returns false if the connection cannot be reached. */
    private boolean send(ComponentConnectionEntry connection) {
        Transfer current = transfer;
        if (current == null || !isTransferTo(connection)) {
            endTransfer();
            current = services.transfers.begin(
                    connection,
                    () -> ComponentRouter.execute(loop, this::advance),
                    (of, number) -> ComponentRouter.execute(loop, () -> onRefusal(of, number)));
            transfer = current;
        }
        // A connection on this event loop may confirm the stanza before the call returns.
        Entry next = unsent.remove();
        unconfirmed.add(next);
        if (!services.transfers.send(current, next.numbered.acceptedIf(next.ticket.mayBeAcknowledged()))) {
            unsent.addFirst(unconfirmed.removeLast());
            return false;
        }
        next.wasSent = true;
        removeConfirmed();
        return true;
    }

    private void onRefusal(Transfer of, int number) {
        Iterator<Entry> newestFirst = unconfirmed.descendingIterator();
        for (int later = of.sentAfter(number); of.equals(transfer) && later >= 0 && newestFirst.hasNext(); later--) {
            Entry entry = newestFirst.next();
            if (later == 0) {
                entry.wasRefused = true;
                entry.ticket.markRefused();
            }
        }
    }

    private void removeConfirmed() {
        while (transfer != null && transfer.removeReceipt()) {
            release(unconfirmed.remove(), transfer.to()).confirm();
            secondsWithoutReceipt = 0;
        }
    }

    /** Frees the memory of a stanza that has left the queue. The caller must give up the ticket. */
    private QueueTicket release(Entry entry, @Nullable ComponentConnectionEntry receiver) {
        services.requests.onLeftQueue(entry.envelope, receiver);
        bytes -= entry.charge.bytes();
        entry.charge.release();
        return entry.ticket;
    }

    /** Makes the unconfirmed stanzas the next ones to be sent. */
    private void rewind() {
        endTransfer();
        while (!unconfirmed.isEmpty()) {
            waitingSenders.add(unconfirmed.getLast().envelope.session());
            unsent.addFirst(unconfirmed.removeLast());
        }
    }

    private void endTransfer() {
        if (transfer != null) {
            services.transfers.end(transfer);
        }
        transfer = null;
        secondsWithoutReceipt = 0;
    }

    boolean hasUnsent(String session, Predicate<Stanza> matches) {
        return waitingSenders.contains(session)
                && unsent.stream()
                        .anyMatch(each ->
                                each.envelope.session().equals(session) && matches.test(each.envelope.stanza()));
    }

    /** Like {@link #hasUnsent}, but includes the stanzas that would be sent again if their connection ended. */
    boolean hasUnconfirmed(String session, Predicate<Stanza> matches) {
        removeConfirmed();
        return hasUnsent(session, matches)
                || unconfirmed.stream()
                        .anyMatch(each ->
                                each.envelope.session().equals(session) && matches.test(each.envelope.stanza()));
    }

    /** Passes on the sender of each queued stanza. */
    void forEachSender(Consumer<String> consumer) {
        unconfirmed.forEach(each -> consumer.accept(each.envelope.session()));
        unsent.forEach(each -> consumer.accept(each.envelope.session()));
    }

    Backlog backlog() {
        removeConfirmed();
        long stanzas = (long) unconfirmed.size() + unsent.size();
        return stanzas == 0 ? Backlog.NONE : new Backlog(stanzas, bytes, age());
    }

    /** Returns how long the oldest stanza has waited. */
    private Duration age() {
        Entry oldest = unconfirmed.isEmpty() ? unsent.peek() : unconfirmed.peek();
        return oldest == null ? Duration.ZERO : Duration.ofNanos(services.timers.nanos() - oldest.sinceNanos);
    }

    /** Applies the timeouts, and returns whether the queue is empty and can be discarded. Called about once a second. */
    boolean tick() {
        removeConfirmed();
        if (transfer != null && !unconfirmed.isEmpty()) {
            secondsWithoutReceipt = services.connections.isActive(transfer.to()) ? 0 : secondsWithoutReceipt + 1;
            if (secondsWithoutReceipt > RECEIPT_TIMEOUT_SECONDS) {
                rewind();
            }
        }
        advance();
        if (!unsent.isEmpty() && services.connections.isOverdue(domain)) {
            refuseOverdueRequests();
        }
        if (hasUnreportedLoss && bytes < MAX_BYTES) {
            hasUnreportedLoss = false;
            add(
                    StanzaBouncer.lossNotice(
                            services.domains(),
                            address,
                            "results, errors or unavailable presence for this component were discarded because too much was queued; repeat the unanswered requests, and ping the participants"));
        }
        if (!unconfirmed.isEmpty() || !unsent.isEmpty() || hasUnreportedLoss) {
            return false;
        }
        endTransfer();
        return true;
    }
}
