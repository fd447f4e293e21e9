package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Gives client sessions and component connections access to the state of this node's session replication, such as
 * whether the node has a standby.
 */
public interface NodeReplicationStatus {
    /** Returns whether this node currently has a standby. Thread-safe. */
    boolean hasStandby();

    /**
     * Returns whether another node may have taken over this node's sessions, because this node was isolated or paused
     * for longer than its lease, and cannot renew it. This can be true before the node has fenced itself. Thread-safe.
     */
    boolean mayHaveFailedOver();

    /**
     * Returns null unless this node's lease has expired and may still be renewed. No input may then be handled until the
     * stage completes, which it does on any thread. Thread-safe.
     */
    @Nullable
    CompletionStage<?> pendingLeaseDecision();

    /**
     * Returns whether this node's sessions can fail over. If so, clients may resend stanzas after resuming, and stanzas
     * need sequence numbers for duplicate detection.
     *
     * <p>The result stays true while the node temporarily has no standby. Clients may resend stanzas even then, because
     * a fenced node keeps its sessions and they can be resumed there. Thread-safe.
     */
    boolean supportsFailover();

    /**
     * Runs {@code task} on the endpoint's event loop once the other nodes have acknowledged everything that this node
     * has sent so far, so that a crash of this node can no longer lose it. The endpoint's stanzas that still wait
     * for a recipient must be on the standby. A node without a standby waits too, because the endpoint can still move.
     */
    void whenSafe(Endpoint endpoint, Runnable task);

    /**
     * Queues the acknowledged stanzas with the endpoint's address that still wait for a recipient on any node. Must be called on the
     * endpoint's event loop, on which the stage completes with whether there were any.
     */
    CompletionStage<Boolean> claimOwedStanzas(Endpoint endpoint);

    /** Called on an endpoint's event loop when it closes, so that the next one with its address can claim its acknowledged stanzas. */
    void onClosed(Endpoint endpoint);

    /**
     * Like {@link #whenSafe}, but covers only what the endpoint's own event loop has sent, and therefore wakes no other
     * loop. Must be called on that loop.
     */
    void whenLoopIsSafe(Endpoint endpoint, Runnable task);
}
