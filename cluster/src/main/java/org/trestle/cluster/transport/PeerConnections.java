package org.trestle.cluster.transport;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.DialFailure;

/**
 * Counts the inbound and outbound connections of one peer, and records whether one ended in a way that indicates
 * process exit.
 */
final class PeerConnections {
    private final AtomicInteger open = new AtomicInteger();
    private volatile boolean abandoned;
    private volatile @Nullable DialFailure dialFailure;

    void opened() {
        abandoned = false;
        open.incrementAndGet();
    }

    void closed(DisconnectCauseClassifier ending) {
        if (ending.indicatesProcessExit()) {
            abandoned = true;
        }
        open.decrementAndGet();
    }

    /** Returns whether no connection remains and the peer's process has exited. */
    boolean indicateProcessExit() {
        return abandoned && open.get() == 0;
    }

    /** Records the result of an outbound attempt, which is null for a success. */
    void dialed(@Nullable DialFailure failure) {
        dialFailure = failure;
    }

    @Nullable
    DialFailure dialFailure() {
        return dialFailure;
    }
}
