package org.trestle.xmpp.stream;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Redirects the streams of a draining node to other hosts, round-robin (RFC 6120 4.9.3.19). A peer that can reach none
 * of these hosts gets {@code system-shutdown} instead, and reconnects to its configured server. Thread-safe.
 */
public final class StreamRedirector {
    private static final String REASON = "this node is being drained";

    private final BooleanSupplier available;
    private final Function<ConnectionPeer, List<String>> hosts;
    private final AtomicInteger turn = new AtomicInteger();

    /**
     * @param available whether another host accepts streams at the moment
     * @param hosts the destinations that a peer can reach, each with its port
     */
    public StreamRedirector(BooleanSupplier available, Function<ConnectionPeer, List<String>> hosts) {
        this.available = available;
        this.hosts = hosts;
    }

    /**
     * Creates a redirector to one host that the operator has named. If that host is internal, only peers in the
     * internal network are redirected to it.
     */
    public static StreamRedirector to(String host) {
        return new StreamRedirector(() -> true, peer -> AddressScope.isUsable(host, peer) ? List.of(host) : List.of());
    }

    public boolean hasTargets() {
        return available.getAsBoolean();
    }

    /**
     * Returns the error with which to close this peer's stream. A client that is connected through an edge proxy is
     * never redirected, because it cannot reach the nodes directly.
     */
    public StreamError next(ConnectionPeer peer) {
        List<String> now = peer.path() == ConnectionPeer.Path.EDGE ? List.of() : hosts.apply(peer);
        return now.isEmpty()
                ? StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, REASON)
                : StreamError.seeOtherHost(now.get(Math.floorMod(turn.getAndIncrement(), now.size())), REASON);
    }
}
