package org.trestle.cluster.transport;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps two processes with the certificate of one peer from both taking part, as a machine and its clone would. Each
 * transport has a random instance number, which it sends in its greetings. The instance that is connected keeps its
 * place, and only an instance that answers at the peer's recorded address displaces it. Thread-safe.
 */
final class PeerInstances {
    /** The instance of a peer whose greeting has none. */
    static final long UNKNOWN = 0;

    /** The connections of a process that has died may linger, but none delivers bytes for this long. */
    private static final Duration PROOF_OF_LIFE = Duration.ofSeconds(3);

    /** A clone keeps dialing, so one that has been silent for this long is gone. */
    private static final Duration CLONE_TIMEOUT = Duration.ofSeconds(15);

    private final Object lock = new Object();
    private final Map<Long, Integer> connections = new HashMap<>();
    private long admitted = UNKNOWN;
    private @Nullable Long refusedSinceNanos;
    private @Nullable String cloneHost;
    private long cloneSeenNanos;

    /** Counts an inbound connection, unless another instance is connected. */
    boolean admit(long instance) {
        synchronized (lock) {
            if (displaces(instance)) {
                return false;
            }
            open(instance);
            return true;
        }
    }

    /** Counts an outbound connection that the peer has accepted. Returns whether it displaces another instance. */
    boolean reached(long instance) {
        synchronized (lock) {
            refusedSinceNanos = null;
            boolean displaces = displaces(instance);
            open(instance);
            return displaces;
        }
    }

    private boolean displaces(long instance) {
        return instance != UNKNOWN && instance != admitted && connections.containsKey(admitted);
    }

    private void open(long instance) {
        if (instance != UNKNOWN) {
            admitted = instance;
            connections.merge(instance, 1, Integer::sum);
        }
    }

    void closed(long instance) {
        synchronized (lock) {
            connections.computeIfPresent(instance, (each, count) -> count == 1 ? null : count - 1);
        }
    }

    /**
     * Records that the peer has refused this node because of another instance, and returns whether that instance is
     * proven to run.
     *
     * @param otherHeardNanos the earliest time at which the peer can have last heard from the other instance
     */
    boolean refusedFor(long otherHeardNanos, long nowNanos) {
        synchronized (lock) {
            long since = refusedSinceNanos == null ? nowNanos : refusedSinceNanos;
            refusedSinceNanos = since;
            return otherHeardNanos - since > PROOF_OF_LIFE.toNanos();
        }
    }

    /** Records a connection from a process that knows itself to be a clone of the peer. */
    void cloneSeen(String host, long nowNanos) {
        synchronized (lock) {
            cloneHost = host;
            cloneSeenNanos = nowNanos;
        }
    }

    /** Returns the address of a running clone of the peer, or null. */
    @Nullable
    String cloneHost(long nowNanos) {
        synchronized (lock) {
            return nowNanos - cloneSeenNanos < CLONE_TIMEOUT.toNanos() ? cloneHost : null;
        }
    }
}
