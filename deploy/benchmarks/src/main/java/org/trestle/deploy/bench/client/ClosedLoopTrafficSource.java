package org.trestle.deploy.bench.client;

/** A source of traffic that has at most one message in flight, and that verifies the delivery of each. */
public interface ClosedLoopTrafficSource {
    /** Sends the next message, and runs {@code delivered} when all its recipients have it. Runs on the event loop. */
    void sendNext(Runnable delivered);
}
