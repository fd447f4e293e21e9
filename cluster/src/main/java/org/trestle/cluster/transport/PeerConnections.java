package org.trestle.cluster.transport;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the inbound and outbound connections of one peer, and records whether one ended in a way that indicates
 * process exit.
 */
final class PeerConnections {
    private final AtomicInteger open = new AtomicInteger();
    private volatile boolean abandoned;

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
}
