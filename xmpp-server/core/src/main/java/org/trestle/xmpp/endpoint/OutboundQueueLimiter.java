package org.trestle.xmpp.endpoint;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;

/**
 * Decides whether another stanza may be queued for one endpoint. The decision depends on the node's memory budgets, on
 * the memory limit of the endpoint's account, and on how much of the queue an anonymous sender has already filled.
 *
 * <p>Part of each budget is reserved for high-priority traffic. An endpoint with only a small backlog may use that part
 * too, whatever its priority. Confined to the event loop of the endpoint.
 */
public final class OutboundQueueLimiter {
    // The hard limits on memory usage, in percent of the memory budget, for recipients of each priority. If the usage
    // is above a recipient's limit and a stanza that cannot be bounced arrives, the recipient's stream is closed. These
    // limits are a last resort: SessionShedder normally frees memory much earlier, but cannot run in the middle of a
    // large broadcast.
    private static final int ANONYMOUS_CEILING = 100;
    private static final int ACCOUNT_CEILING = 110;
    private static final int RESERVED_CEILING = 125;

    /**
     * For a recipient that has stopped reading, the memory usage limits {@link #ANONYMOUS_CEILING} and
     * {@link #ACCOUNT_CEILING} are lowered by this many percentage points.
     */
    private static final int SLOW_PEER_MARGIN = 10;

    /**
     * The largest stanza that counts as small. A recipient with a small backlog is sent small stanzas until the node's
     * memory usage reaches the highest limit, {@link #RESERVED_CEILING}. A burst of traffic to other peers therefore
     * does not affect that recipient.
     */
    private static final int SMALL_STANZA_BYTES = 8 * 1024;

    // Each divisor defines a fraction of the endpoint's queue limit. Below 1/64, anonymous senders are not tracked. One
    // anonymous sender may fill at most 1/4 of a stalled queue. A sender with at most 1/256 counts as a light user, and
    // is exempt from the combined limit for anonymous senders.
    private static final int UNTRACKED_DIVISOR = 64;
    private static final int ONE_SENDER_DIVISOR = 4;
    private static final int MODEST_SENDER_DIVISOR = 256;

    private final Endpoint endpoint;
    private final EndpointMemoryAccounting memory;
    private final CongestionTracker congestion;
    private final SessionMemoryBudgets nodeMemory;
    private final long queueLimit;

    /**
     * The minimum size, in bytes, that is counted for each queued stanza. With this minimum, the queue's limit in bytes
     * also limits the number of stanzas.
     */
    private final long minCost;

    private @Nullable AnonymousSenderQueueUsage shares;

    OutboundQueueLimiter(
            Endpoint endpoint, EndpointMemoryAccounting memory, CongestionTracker congestion, EndpointContext context) {
        this.endpoint = endpoint;
        this.memory = memory;
        this.congestion = congestion;
        this.nodeMemory = context.memory();
        StreamManagementLimits management = context.limits().management();
        this.queueLimit = Math.min(management.bytes(), context.limits().maxExcessBytes());
        this.minCost = queueLimit / management.stanzas();
    }

    /**
     * Returns whether this stanza may be refused when the recipient's queue is full. Messages and IQ requests may be
     * refused. So may any stanza from an anonymous sender, who must not be able to end another user's session. If any
     * other stanza does not fit, the recipient's stream is ended, so that the recipient does not miss it unnoticed.
     */
    public static boolean isRefusable(Stanza stanza, Priority sender) {
        return sender == Priority.ANONYMOUS || stanza instanceof Message || (stanza instanceof Iq iq && iq.isRequest());
    }

    /** Returns whether the node is short of memory for sessions, so that optional queues and caches should shrink. */
    public boolean isUnderPressure() {
        return nodeMemory.isUnderPressure();
    }

    /** Returns whether the node has enough memory to queue a stanza that is not {@linkplain #isRefusable refusable}. */
    boolean admitsMandatory(Stanza stanza) {
        if (isKeepingUp() || endpoint.priority() == Priority.RESERVED) {
            return isBelow(stanza.footprint(), RESERVED_CEILING);
        }
        int ceiling = endpoint.priority() == Priority.ACCOUNT ? ACCOUNT_CEILING : ANONYMOUS_CEILING;
        return isBelow(stanza.footprint(), congestion.isSlow() ? ceiling - SLOW_PEER_MARGIN : ceiling);
    }

    private boolean isBelow(int size, int percent) {
        return isBelow(nodeMemory.heap(), size, percent) && isBelow(nodeMemory.output(), size, percent);
    }

    private static boolean isBelow(ResourceBudget budget, int size, int percent) {
        boolean below = budget.used() + size <= SessionMemoryBudgets.percent(budget, percent);
        if (!below) {
            budget.recordRefusal();
        }
        return below;
    }

    /**
     * Returns whether there is room to queue a {@linkplain #isRefusable refusable} stanza from a sender with this
     * priority.
     */
    boolean admits(Stanza stanza, Priority sender) {
        int size = stanza.footprint();
        boolean anonymous = sender == Priority.ANONYMOUS;
        // Decide whether the stanza may use the reserved part of the memory budgets. Normally it may if the recipient
        // keeps up with its output. A stanza from an anonymous sender to an account may use it only while the
        // recipient's backlog is small. Otherwise, anonymous senders could exhaust the reserve by filling the queues of
        // many accounts.
        boolean reserved = (anonymous && endpoint.priority() == Priority.ACCOUNT)
                ? memory.behindBytes() + size <= MemoryLimits.SMALL_BACKLOG_BYTES && !memory.isStalled()
                : isKeepingUp();
        Priority priority = reserved ? Priority.RESERVED : lower(sender, endpoint.priority());
        boolean fits = (reserved && size <= SMALL_STANZA_BYTES)
                ? isBelow(size, RESERVED_CEILING)
                : budgetsAdmit(size, priority);
        if (!fits) {
            return false;
        }
        if (!reserved && endpoint.priority() != Priority.RESERVED && !ownerAdmits(size, priority)) {
            return false;
        }
        return !anonymous || admitsFromAnonymous(stanza, false);
    }

    /**
     * Returns whether a room stanza from an anonymous author may be queued. The check is lenient, because a rejected
     * stanza is dropped without an error to its author. It fails only when the queue is at least half full or the node
     * is short of memory.
     */
    boolean admitsFromRoom(Stanza stanza) {
        boolean fits = isKeepingUp()
                || budgetsAdmit(
                        stanza.footprint(),
                        endpoint.priority() == Priority.RESERVED ? Priority.ACCOUNT : Priority.ANONYMOUS);
        return fits && admitsFromAnonymous(stanza, true);
    }

    /** Returns whether the queue is so short that the usage of individual anonymous senders is not tracked. */
    boolean isShort() {
        return queueCost() <= queueLimit / UNTRACKED_DIVISOR && isKeepingUp();
    }

    private boolean isKeepingUp() {
        return memory.behindBytes() <= MemoryLimits.SMALL_BACKLOG_BYTES;
    }

    private static Priority lower(Priority one, Priority other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private boolean budgetsAdmit(int size, Priority priority) {
        return admits(nodeMemory.heap(), size, priority)
                && (!endpoint.isConnected() || admits(nodeMemory.output(), size, priority));
    }

    private static boolean admits(ResourceBudget budget, int size, Priority priority) {
        boolean admitted = budget.admits(size, priority);
        if (!admitted) {
            budget.recordRefusal();
        }
        return admitted;
    }

    private boolean ownerAdmits(int size, Priority priority) {
        if (!nodeMemory.accountAdmits(endpoint.address().bare(), size)) {
            return false;
        }
        // A stanza for an account is refused if accepting it would make the session too large to replicate.
        if (endpoint.priority() == Priority.ACCOUNT
                && memory.isReplicated()
                && !nodeMemory.replicationAdmits(size, priority)) {
            nodeMemory.replicas().recordRefusal();
            return false;
        }
        return true;
    }

    /**
     * Returns whether the queue has room for a stanza from an anonymous sender. Three limits apply, each a fraction of
     * the queue's capacity:
     *
     * <ul>
     * <li>The whole queue must stay within three quarters.
     * <li>Anonymous senders together must stay within one half. A sender with very little in the queue is exempt.
     * <li>While the recipient is stalled, each anonymous sender must stay within one quarter. Room stanzas are exempt.
     * </ul>
     */
    private boolean admitsFromAnonymous(Stanza stanza, boolean fromRoom) {
        long queued = queueCost();
        Jid sender = stanza.from();
        if (queued <= queueLimit / UNTRACKED_DIVISOR || sender == null) {
            return true;
        }
        expireShares();
        AnonymousSenderQueueUsage tracked = shares == null ? new AnonymousSenderQueueUsage() : shares;
        long cost = Math.max(stanza.footprint(), minCost);
        long own = tracked.of(sender) + cost;
        boolean hasSmallShare = own <= queueLimit / MODEST_SENDER_DIVISOR;
        boolean admitted = queued + cost <= queueLimit / 4 * 3
                && (fromRoom || !memory.isStalled() || own <= queueLimit / ONE_SENDER_DIVISOR)
                && (hasSmallShare || tracked.total() + cost <= queueLimit / 2);
        if (admitted) {
            shares = tracked;
            tracked.add(sender, cost, memory.retainedTotal());
        }
        return admitted;
    }

    /**
     * Updates how much of the queue each anonymous sender occupies, by subtracting the stanzas that have left the
     * queue. Called before a sender's usage is checked, and about once a second.
     */
    void expireShares() {
        AnonymousSenderQueueUsage tracked = shares;
        // While the recipient reads slowly, delivered stanzas keep counting against their anonymous senders. Otherwise
        // a sender could keep refilling the queue until the recipient is disconnected for being slow.
        if (tracked != null && !congestion.isSlow()) {
            tracked.expire(memory.backlogStanzas() == 0 ? Long.MAX_VALUE : memory.releasedTotal() - 1);
            if (tracked.total() == 0) {
                shares = null;
            }
        }
    }

    boolean isIdle() {
        return shares == null;
    }

    /** Returns how full the endpoint's outbound queue is, in bytes, for comparison with its limit. */
    private long queueCost() {
        long retained = Math.max(memory.backlogBytes(), memory.backlogStanzas() * minCost);
        return Math.max(retained, congestion.excess());
    }

    /** Returns whether the endpoint's state may grow from {@code before} to {@code after} bytes. */
    public boolean admitsState(long before, long after) {
        return after <= Math.max(before, MemoryLimits.SMALL_BACKLOG_BYTES / 4)
                || admits(nodeMemory.heap(), (int) (after - before), endpoint.priority());
    }
}
