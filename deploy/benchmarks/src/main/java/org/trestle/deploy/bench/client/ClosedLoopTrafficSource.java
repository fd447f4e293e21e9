package org.trestle.deploy.bench.client;

/** A source of traffic that verifies and reports the delivery of each message. */
public interface ClosedLoopTrafficSource {
    /** Sends the next message, and runs {@code delivered} when all its recipients have it. Runs on the event loop. */
    void sendNext(Runnable delivered);
}
