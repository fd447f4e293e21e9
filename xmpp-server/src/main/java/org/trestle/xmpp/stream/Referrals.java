package org.trestle.xmpp.stream;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** Spreads those who come to a node that is being emptied, or are there, over the others. Any thread. */
public final class Referrals {
    static final String WHY = "this node is being taken out of use";

    /** More addresses are not remembered: their clients are told where to go each time. */
    private static final int MOST = 10_000;

    private final IntFunction<List<String>> hosts;
    private final Set<String> sent = ConcurrentHashMap.newKeySet();
    private final AtomicInteger turn = new AtomicInteger();

    /** @param hosts where to go from a port of this node (0: the usual one), each with its port; empty while nobody else takes them */
    public Referrals(IntFunction<List<String>> hosts) {
        this.hosts = hosts;
    }

    public boolean isAnywhere() {
        return !hosts.apply(0).isEmpty();
    }

    /** For somebody who is connected from there. */
    public StreamError leave(InetSocketAddress peer, int port) {
        if (sent.size() < MOST) {
            sent.add(peer.getHostString());
        }
        return next(port);
    }

    /**
     * For somebody who comes from there. Who was sent elsewhere and is here again does not follow such a word (RFC 6120
     * 4.9.3.19): it is only refused, so that it looks for another node by itself.
     */
    public StreamError refuse(InetSocketAddress peer, int port) {
        return sent.remove(peer.getHostString())
                ? StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, WHY + "; connect again to reach another one")
                : leave(peer, port);
    }

    private StreamError next(int port) {
        List<String> now = hosts.apply(port);
        return now.isEmpty()
                ? StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, WHY)
                : StreamError.seeOtherHost(now.get(Math.floorMod(turn.getAndIncrement(), now.size())), WHY);
    }
}
