package org.trestle.cluster.raft;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Keeps a witness, or a node that is impaired or about to stop, from leading unless no other node can. The node suppresses its own candidacy at
 * the start of an election, and transfers leadership if it is elected anyway. Runs on the Raft thread, except for
 * {@link #set} and {@link #setImpaired}, which are thread-safe.
 */
final class LeadershipAvoidance {
    /**
     * The minimum interval between attempts to transfer leadership. It limits futile attempts while no other node can
     * lead.
     */
    private static final long TRANSFER_RETRY_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long WITNESS_RETRY_NANOS = Duration.ofSeconds(1).toNanos();

    private final BooleanSupplier witness;
    private final long abstainNanos;
    private volatile boolean on;
    private volatile boolean impaired;
    private long began;
    private boolean asked;
    private boolean needed;
    private boolean transferred;
    private long transferredAt;

    /** Creates the policy for a node whose election timeout is {@code election}. */
    LeadershipAvoidance(Duration election, BooleanSupplier witness) {
        this.witness = witness;
        this.abstainNanos = election.multipliedBy(4).toNanos();
    }

    void set(boolean avoid) {
        on = avoid;
    }

    void setImpaired(boolean now) {
        impaired = now;
    }

    boolean isOn() {
        return on || impaired || isWitness();
    }

    boolean isWitness() {
        return witness.getAsBoolean();
    }

    /** Notes that a leader was elected, so the next pre-vote belongs to a new election. */
    void elected() {
        asked = false;
        needed = false;
    }

    /** Lets this node stand in the current election at once, because a candidate lacks entries that it has. */
    void standNow() {
        needed = true;
    }

    /** Returns whether to suppress a pre-vote request, so that another node can win the election. */
    boolean shouldSuppressPreVote(long now) {
        if (!asked) {
            began = now;
        }
        asked = true;
        return isOn() && !needed && now - began < abstainNanos;
    }

    /** Returns whether this node, which is the leader, should transfer leadership now. */
    boolean shouldTransfer(long now) {
        long retryNanos = isWitness() ? WITNESS_RETRY_NANOS : TRANSFER_RETRY_NANOS;
        if (!isOn() || (transferred && now - transferredAt < retryNanos)) {
            return false;
        }
        transferred = true;
        transferredAt = now;
        return true;
    }
}
