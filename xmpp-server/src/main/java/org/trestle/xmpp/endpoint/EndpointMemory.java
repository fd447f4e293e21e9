package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.BufferListener;

/**
 * Accounts for the memory that one endpoint holds: stanzas that it retains until its peer has them, its state, and the buffers of
 * its stream. Confined to the event loop of the endpoint, except for the methods that the {@link SessionShedder} reads.
 */
public final class EndpointMemory {
    /**
     * The memory charged to the node's budgets is rounded down to a multiple of this size, so that a healthy session
     * rarely touches a counter that is shared between threads.
     */
    private static final long STEP_BYTES = 2048;

    /** A payload of at least this size is charged once, however many recipients retain it. */
    private static final int SHARED_PAYLOAD_BYTES = 512;

    /** An endpoint counts as stalled after this many periodic checks with a large backlog or without progress. */
    private static final int STALLED_TICKS = 2;

    private final Endpoint endpoint;
    private final SessionMemory nodeMemory;
    private StreamBuffers buffers;

    // Running totals of the footprints of retained stanzas. Their difference is the backlog.
    private long retainedTotal;
    private long releasedTotal;
    private int retainedStanzas;

    /** The part of the backlog that is not a shared payload. */
    private long exclusiveBytes;

    private long stateBytes;
    private boolean replicated;

    private long chargedToHeap;
    private long chargedToAccount;
    private long chargedToReplication;

    private long releasedAtLastTick;
    private volatile int ticksBehind;
    private volatile long heapWeight;
    private volatile long outputWeight;

    EndpointMemory(Endpoint endpoint, EventLoop loop, SessionMemory nodeMemory) {
        this.endpoint = endpoint;
        this.nodeMemory = nodeMemory;
        this.buffers = new StreamBuffers(nodeMemory, loop, this::update);
    }

    /**
     * Returns the listener that accounts for the buffers of the endpoint's next stream. The previous stream stays
     * charged until it has closed.
     */
    BufferListener newStream() {
        buffers = new StreamBuffers(nodeMemory, endpoint.loop(), this::update);
        update();
        return buffers;
    }

    /** Charges a stanza that the endpoint keeps. Every call must be matched by one call of {@link #release}. */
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

    /** Sets the size of everything else that the endpoint keeps, such as its presence. */
    void setStateBytes(long bytes) {
        if (bytes != stateBytes) {
            stateBytes = bytes;
            update();
        }
    }

    /** Sets whether the standby holds a replica of the endpoint. */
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
        boolean stuck = buffers.directBytes() > 0 || (backlogBytes() > 0 && releasedTotal == releasedAtLastTick);
        boolean behind = stuck || heapWeight > MemoryLimits.SMALL_BACKLOG_BYTES;
        releasedAtLastTick = releasedTotal;
        ticksBehind = behind ? Math.min(STALLED_TICKS, ticksBehind + 1) : 0;
    }

    public long backlogBytes() {
        return retainedTotal - releasedTotal;
    }

    int backlogStanzas() {
        return retainedStanzas;
    }

    /**
     * Returns the bytes that the peer has yet to receive. This is the larger of the retained stanzas and the stream's
     * buffers, not their sum, because both usually hold the same stanzas.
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

    /** Returns whether a replica of the endpoint would be too large for the standby under the current pressure. */
    public boolean isTooLargeToReplicate() {
        if (backlogBytes() + stateBytes <= MemoryLimits.SMALL_BACKLOG_BYTES
                || endpoint.priority() == Priority.RESERVED) {
            return false;
        }
        // The session state is replicated in full whenever any part of it changes, so a large state multiplies the
        // replication traffic.
        return (endpoint.priority() == Priority.ANONYMOUS && stateBytes > MemoryLimits.SMALL_BACKLOG_BYTES)
                || !nodeMemory.replicationAdmits(replicated ? 0 : backlogBytes() + stateBytes, endpoint.priority());
    }

    boolean isReplicated() {
        return replicated;
    }

    /** Returns whether the endpoint is detached, or has been behind for a while. Thread-safe. */
    boolean isStalled() {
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
