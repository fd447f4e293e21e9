package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.CrossLoopRequestForwarder;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.PeerConnection;
import org.trestle.turn.relay.Transport;
import org.trestle.turn.relay.TurnClientTransport;

/**
 * Forwards a client's messages from the event loop that receives them to the {@code Relay} of another event loop. On
 * the target loop, a proxy object represents the client and passes replies back to the client's real connection. If the
 * client gets an allocation on the target loop, all its later messages are forwarded there until the allocation ends.
 */
final class CrossLoopForwarder implements CrossLoopRequestForwarder {

    /**
     * The proxy objects of the forwarded clients that have an allocation, by five-tuple. The receiving event loop
     * learns of a new allocation with a delay, and meanwhile creates another proxy for each datagram that it forwards.
     * The target loop uses this map to find the original proxy, which owns the allocation.
     */
    private final Map<FiveTuple, ProxyLeg> retainedProxies = new ConcurrentHashMap<>();

    private volatile List<RelayEventLoop> loops = List.of();

    void setLoops(List<RelayEventLoop> all) {
        loops = all;
    }

    @Override
    public boolean forward(int index, TurnClientTransport leg, ByteBuf message) {
        List<RelayEventLoop> all = loops;
        if (index >= all.size() || !(leg instanceof ForwardableLeg from)) {
            return false;
        }
        RelayEventLoop targetLoop = all.get(index);
        ProxyLeg passed = new ProxyLeg(leg, from, targetLoop, retainedProxies);
        passed.forward(RelayEventLoop.copy(message));
        return true;
    }

    /** A client connection whose messages can be forwarded to another event loop. */
    interface ForwardableLeg {

        /** Returns the event loop that owns the connection. */
        Executor eventLoop();

        /**
         * Forwards this client's later messages to {@code target}, the client's proxy object on another event loop.
         * Null stops the forwarding.
         */
        void setForwardTarget(@Nullable ProxyLeg target);
    }

    /** Represents a client's connection on the event loop to which its messages are forwarded. */
    static final class ProxyLeg extends TurnClientTransport {
        private final TurnClientTransport leg;
        private final ForwardableLeg from;
        private final RelayEventLoop targetLoop;
        private final Map<FiveTuple, ProxyLeg> legs;

        ProxyLeg(
                TurnClientTransport leg,
                ForwardableLeg from,
                RelayEventLoop targetLoop,
                Map<FiveTuple, ProxyLeg> legs) {
            super(leg.fiveTuple());
            this.leg = leg;
            this.from = from;
            this.targetLoop = targetLoop;
            this.legs = legs;
        }

        /**
         * Passes a client's message to the event loop that handles this client, or drops the message if that loop's
         * queue is full. The message must be a copy rather than a view of the reused receive buffer, because another
         * thread reads it later.
         */
        void forward(ByteBuf message) {
            if (!targetLoop.tryReserveForwardSlot()) {
                message.release();
                return;
            }
            targetLoop.executor().execute(() -> {
                targetLoop.releaseForwardSlot();
                targetLoop.relay().fromClient(current(), message);
            });
        }

        /**
         * Returns the proxy object that owns this client's allocation, or this proxy if the client has no allocation. A
         * retransmitted request can create a second proxy for the same client. That happens if it arrives before the
         * receiving event loop has learned of the allocation.
         */
        @SuppressWarnings("ReferenceEquality")
        private ProxyLeg current() {
            ProxyLeg known = legs.get(fiveTuple());
            if (known == null || known.targetLoop != targetLoop) {
                return this;
            }
            return known.leg == leg || transport() == Transport.UDP ? known : this;
        }

        /** Reports that the client's connection has closed. */
        void disconnected() {
            targetLoop.executor().execute(() -> targetLoop.relay().clientClosed(this));
        }

        @Override
        public void send(ByteBuf message) {
            ByteBuf copy = RelayEventLoop.copy(message);
            message.release();
            from.eventLoop().execute(() -> leg.send(copy));
        }

        @Override
        public void close() {
            from.eventLoop().execute(leg::close);
        }

        @Override
        public void retained() {
            legs.put(fiveTuple(), this);
            from.eventLoop().execute(() -> {
                from.setForwardTarget(this);
                leg.retained();
            });
        }

        @Override
        public void released() {
            legs.remove(fiveTuple(), this);
            from.eventLoop().execute(() -> {
                from.setForwardTarget(null);
                leg.released();
            });
        }

        @Override
        public void splice(PeerConnection peer) {
            from.eventLoop().execute(() -> leg.splice(peer));
        }
    }
}
