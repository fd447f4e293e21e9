package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.stream.BufferUsageListener;

/**
 * Accounts for the memory that one endpoint (a client session or a component connection) uses: the stanzas that it
 * keeps until the peer has received them, its state, and the buffers of its stream. Confined to the endpoint's event
 * loop, except for the getters that {@link SessionShedder} calls.
 */
public final class EndpointMemoryAccounting {
    /**
     * The memory charged to the node's budgets is rounded down to a multiple of this size, so that a healthy session
     * rarely touches a counter that is shared between threads.
     */
    private static final long STEP_BYTES = 2048;

    /**
     * A stanza payload of at least this size is charged to the node's memory budget only once, even if it is queued for
     * many recipients.
     */
    private static final int SHARED_PAYLOAD_BYTES = 512;

    /** An endpoint counts as stalled after this many periodic checks with a large backlog or without progress. */
    private static final int STALLED_TICKS = 2;

    private final Endpoint endpoint;
    private final SessionMemoryBudgets nodeMemory;
    private StreamBufferAccounting buffers;

    // Running totals of the memory size of all stanzas that were ever added to the endpoint's outbound queue (retained)
    // and removed from it (released). The difference between the two is the current backlog.
    private long retainedTotal;
    private long releasedTotal;
    private int retainedStanzas;
    private int releasedStanzas;

    /** The running total of the bytes that have left the stream's buffers. */
    private long drainedBytes;

    /** Null while nothing waits for the peer. */
    private @Nullable BacklogAgeTracker backlogAge;

    /**
     * The size of the stanzas in the endpoint's outbound queue, without their large payloads. A large payload may be
     * shared with other recipients, so it is accounted for separately.
     */
    private long exclusiveBytes;

    private long stateBytes;
    private boolean replicated;
    private boolean ackRequestPostponed;

    private long chargedToHeap;
    private long chargedToAccount;
    private long chargedToReplication;

    private long releasedAtLastTick;
    private volatile int ticksBehind;
    private volatile long heapWeight;
    private volatile long outputWeight;

    EndpointMemoryAccounting(Endpoint endpoint, EventLoop loop, SessionMemoryBudgets nodeMemory) {
        this.endpoint = endpoint;
        this.nodeMemory = nodeMemory;
        this.buffers = new StreamBufferAccounting(nodeMemory, loop, this::update);
    }

    /**
     * Creates the listener that accounts for the buffers of the endpoint's next stream. The buffers of the previous
     * stream still count against the node's memory budgets until that stream has closed.
     */
    BufferUsageListener newStream() {
        buffers = new StreamBufferAccounting(nodeMemory, endpoint.loop(), this::update);
        update();
        return buffers;
    }

    /**
     * Adds a stanza that the endpoint keeps for its peer to the endpoint's memory usage. Every call must be matched by
     * one call of {@link #release}.
     */
    public void retain(Stanza stanza) {
        int footprint = stanza.footprint();
        int shared = sharedBytes(stanza);
        retainedTotal += footprint;
        retainedStanzas++;
        exclusiveBytes += footprint - shared;
        update();
        if (shared > 0 && stanza.content().addHolder()) {
            nodeMemory.chargeHeap(shared, endpoint.loop());
        }
    }

    public void release(Stanza stanza) {
        int footprint = stanza.footprint();
        int shared = sharedBytes(stanza);
        releasedTotal += footprint;
        retainedStanzas--;
        releasedStanzas++;
        exclusiveBytes -= footprint - shared;
        update();
        if (shared > 0 && stanza.content().removeHolder()) {
            nodeMemory.chargeHeap(-shared, endpoint.loop());
        }
    }

    private static int sharedBytes(Stanza stanza) {
        int length = stanza.payload().length;
        return length < SHARED_PAYLOAD_BYTES ? 0 : length;
    }

    /**
     * Sets the size of the endpoint's state, such as its presence. Queued stanzas and stream buffers are counted
     * separately.
     */
    void setStateBytes(long bytes) {
        if (bytes != stateBytes) {
            stateBytes = bytes;
            update();
        }
    }

    /** Records whether the standby node holds a replica of this endpoint's session. */
    public void replicated(boolean now) {
        if (now != replicated) {
            replicated = now;
            update();
        }
    }

    private void update() {
        long heap = rounded(exclusiveBytes + stateBytes);
        long weight = rounded(backlogBytes() + stateBytes) + buffers.heapBytes();
        if (weight != heapWeight) {
            heapWeight = weight;
        }
        if (buffers.directBytes() != outputWeight) {
            drainedBytes += Math.max(0, outputWeight - buffers.directBytes());
            outputWeight = buffers.directBytes();
        }
        long account = endpoint.priority() == Priority.RESERVED ? 0 : aboveSmall(behindBytes());
        if (account != chargedToAccount) {
            nodeMemory.chargeAccount(endpoint.address().bare(), account - chargedToAccount);
            chargedToAccount = account;
        }
        long replication = replicated ? aboveSmall(backlogBytes() + stateBytes) : 0;
        if (replication != chargedToReplication) {
            nodeMemory.chargeReplication(replication - chargedToReplication);
            chargedToReplication = replication;
        }
        if (heap != chargedToHeap) {
            long delta = heap - chargedToHeap;
            chargedToHeap = heap;
            nodeMemory.chargeHeap(delta, endpoint.loop());
        }
    }

    private static long rounded(long bytes) {
        return bytes & -STEP_BYTES;
    }

    private static long aboveSmall(long bytes) {
        return rounded(Math.max(0, bytes - MemoryLimits.SMALL_BACKLOG_BYTES));
    }

    /** Checks whether the endpoint is stalled. Called about once a second. */
    void tick() {
        boolean unread = backlogBytes() > 0 && releasedTotal == releasedAtLastTick && !ackRequestPostponed;
        boolean stuck = buffers.directBytes() > 0 || unread;
        ackRequestPostponed = false;
        boolean behind = stuck || heapWeight > MemoryLimits.SMALL_BACKLOG_BYTES;
        releasedAtLastTick = releasedTotal;
        ticksBehind = behind ? Math.min(STALLED_TICKS, ticksBehind + 1) : 0;
    }

    /**
     * Measures what waits for the peer, or returns null if that is younger than {@link Backlog#RECOVERED_AGE}. The queue of a
     * disconnected client is normal, so it begins to age when the client returns. Called about once a second.
     */
    @Nullable
    Backlog sampleBacklog(long now) {
        int stanzas = retainedStanzas + endpoint.outbox().backlogStanzas();
        if ((stanzas == 0 && outputWeight == 0)
                || !endpoint.isOpen()
                || (!endpoint.isConnected() && endpoint.priority() != Priority.RESERVED)) {
            backlogAge = null;
            return null;
        }
        if (backlogAge == null) {
            backlogAge = new BacklogAgeTracker();
        }
        long ageNanos = backlogAge.sample(
                now,
                new BacklogAgeTracker.Position(releasedStanzas, drainedBytes),
                new BacklogAgeTracker.Position(releasedStanzas + stanzas, drainedBytes + outputWeight));
        return ageNanos < Backlog.RECOVERED_AGE.toNanos()
                ? null
                : new Backlog(stanzas, behindBytes() + endpoint.outbox().backlogBytes(), Duration.ofNanos(ageNanos));
    }

    boolean isIdle() {
        return backlogStanzas() == 0 && ticksBehind == 0;
    }

    /** Records that the backlog will not shrink before the next check, because the peer is not asked to acknowledge it. */
    public void ackRequestPostponed() {
        ackRequestPostponed = true;
    }

    public long backlogBytes() {
        return retainedTotal - releasedTotal;
    }

    int backlogStanzas() {
        return retainedStanzas;
    }

    /**
     * Returns the number of bytes that the peer has yet to receive. This is the size of the queued stanzas or of the
     * stream's buffers, whichever is larger. The two are not added, because they usually hold the same stanzas.
     */
    long behindBytes() {
        return Math.max(backlogBytes(), buffers.heapBytes() + buffers.directBytes());
    }

    long retainedTotal() {
        return retainedTotal;
    }

    long releasedTotal() {
        return releasedTotal;
    }

    /**
     * Returns whether this endpoint's queued stanzas and state are too large to replicate, given how much of the
     * standby node's replica memory is already in use.
     */
    public boolean isTooLargeToReplicate() {
        if (backlogBytes() + stateBytes <= MemoryLimits.SMALL_BACKLOG_BYTES
                || endpoint.priority() == Priority.RESERVED) {
            return false;
        }
        // Do not replicate an anonymous session with a large state. The state is replicated in full whenever any part
        // of it changes, so it would multiply the replication traffic.
        return (endpoint.priority() == Priority.ANONYMOUS && stateBytes > MemoryLimits.SMALL_BACKLOG_BYTES)
                || !nodeMemory.replicationAdmits(replicated ? 0 : backlogBytes() + stateBytes, endpoint.priority());
    }

    boolean isReplicated() {
        return replicated;
    }

    /**
     * Returns whether the endpoint has no connection, or its peer has lagged behind its output in the last
     * {@link #STALLED_TICKS} periodic checks. Thread-safe.
     */
    public boolean isStalled() {
        return ticksBehind >= STALLED_TICKS || !endpoint.isConnected();
    }

    /** Returns the heap that the endpoint holds, including payloads that it shares with others. Thread-safe. */
    long heapWeight() {
        return heapWeight;
    }

    /** Returns the direct memory that the endpoint's stream holds. Thread-safe. */
    long outputWeight() {
        return outputWeight;
    }
}
