package org.trestle.xmpp.stream;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** Redirects the streams of a draining node to other hosts in turn (RFC 6120 4.9.3.19). Thread-safe. */
public final class StreamRedirector {
    public static final String REASON = "this node is being drained";

    private final IntFunction<List<String>> hosts;
    private final AtomicInteger turn = new AtomicInteger();

    /** @param hosts the destinations for a local port (0: the usual one), each with its port; empty while there are none */
    public StreamRedirector(IntFunction<List<String>> hosts) {
        this.hosts = hosts;
    }

    public boolean hasTargets() {
        return !hosts.apply(0).isEmpty();
    }

    /** Returns the error with which to close a stream on this local port. */
    public StreamError next(int port) {
        List<String> now = hosts.apply(port);
        return now.isEmpty()
                ? StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, REASON)
                : StreamError.seeOtherHost(now.get(Math.floorMod(turn.getAndIncrement(), now.size())), REASON);
    }
}
