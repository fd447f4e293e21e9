package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.policy.SessionLimits;

/**
 * This node's memory budgets for sessions and for stanza routing. Each endpoint reports its usage through its
 * {@link EndpointMemoryAccounting}. Thread-safe.
 */
public final class SessionMemoryBudgets {
    /**
     * The percentage of the node's session memory that the outbound queues of one account may use. A small backlog per
     * session is not counted.
     */
    private static final int ACCOUNT_PERCENT = 25;

    /**
     * The percentage of the standby's replica memory above which anonymous sessions with large outbound queues are no
     * longer replicated. The usage that is compared with it is the total of all large replicated queues of this node.
     */
    private static final int ANONYMOUS_REPLICA_PERCENT = 35;

    /** Long queues leave 1/N of the routing budget to the recipients that keep up. */
    private static final int BACKLOG_RESERVE_DIVISOR = 8;

    /** A long queue may hold this many times as much as is left for further ones. One alone gets three quarters of the budget. */
    private static final int BACKLOG_FACTOR = 7;

    /** Bursts leave 1/N of the routing budget to single stanzas. */
    private static final int BURST_RESERVE_DIVISOR = 32;

    /** A recipient keeps up while nothing has waited for it this long. */
    private static final Duration MAX_BURST_AGE = Duration.ofSeconds(1);

    private final ResourceBudget heap;
    private final ResourceBudget output;
    private final BudgetShares routing;

    /** The senders' shares of the same budget for long queues. A sender that has used up this one still reaches other recipients. */
    private final BudgetShares backlogs;

    /** The part of the routing budget that the long queues of slow or absent recipients hold. */
    private final AtomicLong backlogBytes = new AtomicLong();

    /** The part of the routing budget that {@link #tryAcquireBurst} has admitted. */
    private final AtomicLong burstBytes = new AtomicLong();

    private final JidPriorityClassifier priorities;
    private final BudgetShares replicas;
    private final SessionShedder heapShedder;
    private final SessionShedder outputShedder;
    private final long maxAccountBytes;

    /**
     * The bytes queued for each account's sessions on this node. The first {@link MemoryLimits#SMALL_BACKLOG_BYTES} of
     * each session are not counted.
     */
    private final Map<Jid, Long> largeQueuesByAccount = new ConcurrentHashMap<>();

    /**
     * The bytes held by all replicated sessions of this node. The first {@link MemoryLimits#SMALL_BACKLOG_BYTES} of
     * each session are not counted.
     */
    private final AtomicLong largeReplicatedQueues = new AtomicLong();

    public SessionMemoryBudgets(
            SessionLimits limits, Endpoints endpoints, JidPriorityClassifier priorities, MeterRegistry registry) {
        this.priorities = priorities;
        MemoryLimits memory = limits.memory();
        heap = new ResourceBudget(SessionBudgets.SESSION_MEMORY, memory.sessions(), registry);
        output = new ResourceBudget(SessionBudgets.SESSION_OUTPUT, memory.output(), registry);
        routing = new ResourceBudget(SessionBudgets.ROUTING_QUEUES, memory.routing(), registry).perPrincipal();
        backlogs = routing.budget().perPrincipal();
        replicas = new ResourceBudget(SessionBudgets.SESSION_REPLICAS, memory.replicas(), registry).perPrincipal();
        heapShedder =
                new SessionShedder(heap, endpoints, EndpointMemoryAccounting::heapWeight, SessionShedder::endSession);
        outputShedder = new SessionShedder(
                output, endpoints, EndpointMemoryAccounting::outputWeight, SessionShedder::closeConnection);
        maxAccountBytes =
                Math.max(percent(heap, ACCOUNT_PERCENT), limits.management().bytes() * 5L / 4);
    }

    static long percent(ResourceBudget budget, int percent) {
        return budget.limit() * percent / 100;
    }

    /**
     * Reserves memory in the {@linkplain #routing budget for stanzas in transit} for a stanza that is about to be queued,
     * and returns null if the stanza does not fit. While the budget is contended, the sender must stay within its share. A
     * sender that holds little may exceed the share of its group and of its priority if the target queue is short.
     * Anonymous senders may fill only half of any queue.
     *
     * @param queued the bytes that the queue already holds
     * @param maxQueued the limit of that queue
     */
    public @Nullable RoutingCharge tryAcquireRouting(
            Stanza stanza, @Nullable StanzaSource source, Priority sender, long queued, long maxQueued) {
        int bytes = stanza.footprint();
        boolean anonymous = sender == Priority.ANONYMOUS;
        if (queued + bytes > (anonymous ? maxQueued / 2 : maxQueued)) {
            return null;
        }
        Principal payer = routing.isContended(bytes) ? payerOf(stanza, source, sender) : null;
        if (payer == null) {
            return routing.budget().tryAcquire(bytes, sender) ? new RoutingCharge(routing, null, bytes) : null;
        }
        boolean isLong = queued + bytes > MemoryLimits.SMALL_BACKLOG_BYTES;
        BudgetShares shares = isLong ? backlogs : routing;
        if (!isLong
                && routing.held(payer) + bytes <= MemoryLimits.SMALL_BACKLOG_BYTES
                && routing.budget().admits(bytes, anonymous ? Priority.ACCOUNT : Priority.RESERVED)) {
            routing.acquire(payer, bytes);
        } else if (!shares.tryAcquire(payer, bytes)) {
            return null;
        }
        return new RoutingCharge(shares, payer, bytes);
    }

    /** Like {@link #tryAcquireRouting}, for a queue in which the stanza waits for as long as its recipient takes. */
    public @Nullable RoutingCharge tryAcquireQueued(
            Stanza stanza, @Nullable StanzaSource source, Priority sender, long queued, long maxQueued) {
        RoutingCharge charge = tryAcquireRouting(stanza, source, sender, queued, maxQueued);
        if (charge == null || queued + charge.bytes() <= MemoryLimits.SMALL_BACKLOG_BYTES) {
            return charge;
        }
        backlogBytes.addAndGet(charge.bytes());
        return new RoutingCharge(charge.shares(), charge.payer(), charge.bytes(), backlogBytes);
    }

    /**
     * Admits a refused stanza to the room that the long queues must leave, if its recipient keeps up. Those queues use up their senders'
     * shares, which must not cost other recipients a stanza. One queue gets at most half of that room, and an anonymous sender none.
     *
     * @param age how long the oldest stanza of the queue has waited
     */
    public @Nullable RoutingCharge tryAcquireBurst(
            Stanza stanza, Priority sender, long queued, long maxQueued, Duration age) {
        ResourceBudget budget = routing.budget();
        long room = Math.min(
                budget.limit() / BACKLOG_RESERVE_DIVISOR - burstBytes.get(),
                budget.limit() - budget.limit() / BURST_RESERVE_DIVISOR - budget.used());
        int bytes = stanza.footprint();
        boolean areOthersLonger = backlogBytes.get() > 2 * queued;
        if (sender == Priority.ANONYMOUS
                || !areOthersLonger
                || age.compareTo(MAX_BURST_AGE) >= 0
                || queued + bytes > Math.min(room, maxQueued)) {
            return null;
        }
        budget.acquire(bytes);
        burstBytes.addAndGet(bytes);
        return new RoutingCharge(routing, null, bytes, burstBytes);
    }

    /**
     * Returns whether a sender may have a further stanza in progress. The budget's remainder beside the long queues decides, so that a slow
     * recipient does not make all senders wait for each of their commits.
     */
    boolean admitsPending(Principal sender) {
        long backlog = backlogBytes.get();
        long used = routing.budget().used() - backlog;
        long limit = routing.budget().limit() - backlog;
        return used <= Priority.UNAUTHENTICATED.shareOf(limit)
                && (routing.admits(sender, 0) || (backlog > 0 && used <= limit / BACKLOG_RESERVE_DIVISOR));
    }

    /**
     * Returns whether one recipient's queue may grow to this size, so that the routing budget keeps room for other recipients.
     *
     * @param mayUseReserve whether the stanza cannot be returned to its sender
     */
    public boolean admitsBacklog(long bytes, boolean mayUseReserve) {
        ResourceBudget budget = routing.budget();
        long reserve = mayUseReserve ? 0 : budget.limit() / BACKLOG_RESERVE_DIVISOR;
        boolean fits = bytes <= MemoryLimits.SMALL_BACKLOG_BYTES
                || bytes <= BACKLOG_FACTOR * (budget.limit() - reserve - budget.used());
        if (!fits) {
            budget.recordRefusal();
        }
        return fits;
    }

    /** Charges an acknowledged stanza for which the routing budget has no room to the budget that has held its replica. */
    public @Nullable RoutingCharge tryAcquireOwed(Stanza stanza) {
        int bytes = stanza.footprint();
        return replicas().tryAcquire(bytes, Priority.ACCOUNT) ? new RoutingCharge(replicas, null, bytes) : null;
    }

    /**
     * Returns the principal whose share limits the stanza, or null if only the budget does. A gateway pays for the server's
     * replies to it too, because it can provoke any number of them and then leave them queued.
     */
    private @Nullable Principal payerOf(Stanza stanza, @Nullable StanzaSource source, Priority sender) {
        return sender == Priority.RESERVED
                ? priorities.gatewayOf(stanza)
                : priorities.payerOf(stanza, sender, source == null ? null : source.principal());
    }

    /**
     * Returns the memory budget for stanzas that are being routed and have not yet reached their recipient's event
     * loop.
     */
    BudgetShares routing() {
        return routing;
    }

    /** Returns the budget for the replicas that this node holds as a standby. */
    public ResourceBudget replicas() {
        return replicas.budget();
    }

    /** Returns whether the node is short of memory for sessions, so that optional queues and caches should shrink. */
    public boolean isUnderPressure() {
        return !heap().admits(0, Priority.ANONYMOUS);
    }

    /** Returns whether the queues and the state of sessions use less than a quarter of their budget. */
    public boolean isMostlyFree() {
        return heap().used() < heap().limit() / 4;
    }

    ResourceBudget heap() {
        return heap;
    }

    ResourceBudget output() {
        return output;
    }

    /**
     * Adds {@code bytes}, which may be negative, to the heap usage of sessions. If the usage becomes too high, a later
     * task on {@code loop} ends sessions to free memory.
     */
    void chargeHeap(long bytes, EventLoop loop) {
        charge(heap, heapShedder, bytes, loop);
    }

    /** Like {@link #chargeHeap}, for direct memory. */
    void chargeOutput(long bytes, EventLoop loop) {
        charge(output, outputShedder, bytes, loop);
    }

    private static void charge(ResourceBudget budget, SessionShedder shedder, long bytes, EventLoop loop) {
        if (bytes > 0) {
            budget.acquire(bytes);
            shedder.charged(loop);
        } else if (bytes < 0) {
            budget.release(-bytes);
        }
    }

    void chargeAccount(Jid account, long bytes) {
        largeQueuesByAccount.merge(account, bytes, (before, more) -> before + more == 0 ? null : before + more);
    }

    boolean accountAdmits(Jid account, long bytes) {
        return largeQueuesByAccount.getOrDefault(account, 0L) + bytes <= maxAccountBytes;
    }

    void chargeReplication(long bytes) {
        largeReplicatedQueues.addAndGet(bytes);
    }

    /**
     * Returns whether the standby has room to replicate {@code bytes} more bytes of outbound queue for a session of
     * this priority. The standby is not asked; it is assumed to have the same memory limit for replicas as this node.
     */
    boolean replicationAdmits(long bytes, Priority priority) {
        long share = priority == Priority.ANONYMOUS
                ? percent(replicas(), ANONYMOUS_REPLICA_PERCENT)
                : priority.shareOf(replicas().limit());
        return largeReplicatedQueues.get() + bytes <= share;
    }

    /**
     * Returns whether the counters for large outbound queues, per account and for replicated sessions, are all zero.
     * Used by tests.
     */
    public boolean hasNoLargeQueues() {
        return largeQueuesByAccount.isEmpty() && largeReplicatedQueues.get() == 0;
    }

    /**
     * Ends sessions or closes connections if memory is running low. Called about once a second, because a session can
     * stall, and so become a candidate for closing, without any change in memory usage.
     */
    public void tick() {
        heapShedder.tick();
        outputShedder.tick();
    }
}
