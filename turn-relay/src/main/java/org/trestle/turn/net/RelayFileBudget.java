package org.trestle.turn.net;

import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;

/**
 * Limits the open files that a relay's clients and peers can cause, so that the rest of the process keeps its own. All
 * event loops share one instance. Thread-safe and non-blocking.
 *
 * <p>Only client connections may take the last tenth, so that a full relay can still send its refusal over TCP.
 */
public final class RelayFileBudget {
    /** The sockets of allocations may fill the budget to the share of this priority. */
    private static final Priority ALLOCATIONS = Priority.ACCOUNT;

    /** Peer connections get 1/N of the files, because a single user may open thousands (RFC 6062). */
    private static final int PEER_CONNECTION_DIVISOR = 4;

    private final ResourceBudget files;
    private final ResourceBudget peerConnections;

    RelayFileBudget(int limit) {
        files = BudgetShares.withoutMetrics(limit).budget();
        peerConnections =
                BudgetShares.withoutMetrics(limit / PEER_CONNECTION_DIVISOR).budget();
    }

    /** Returns the number of relayed ports for which a budget of this size has room. */
    public static int maxPorts(int limit) {
        return (int) ALLOCATIONS.shareOf(limit);
    }

    boolean tryAcquireForClient() {
        return files.tryAcquire(1, Priority.RESERVED);
    }

    boolean admitsPort() {
        return files.admits(1, ALLOCATIONS);
    }

    boolean tryAcquireForPort() {
        return files.tryAcquire(1, ALLOCATIONS);
    }

    /** Releases the file of a client connection or of a relayed port. */
    void release() {
        files.release(1);
    }

    boolean tryAcquireForPeer() {
        if (!peerConnections.tryAcquire(1, Priority.RESERVED)) {
            return false;
        }
        if (!files.tryAcquire(1, ALLOCATIONS)) {
            peerConnections.release(1);
            return false;
        }
        return true;
    }

    void releaseForPeer() {
        peerConnections.release(1);
        release();
    }

    int used() {
        return (int) files.used();
    }
}
