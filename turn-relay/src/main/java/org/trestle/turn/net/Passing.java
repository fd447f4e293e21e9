package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.ClientLeg;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Neighbours;
import org.trestle.turn.relay.PeerConnection;
import org.trestle.turn.relay.Transport;

/**
 * Forwards messages to the relay of another event loop. On that loop, a proxy leg represents the client and sends
 * through the original leg. Later messages from the client are also forwarded for as long as the proxy leg has an
 * allocation.
 */
final class Passing implements Neighbours {

    /**
     * The proxy legs that have an allocation. A datagram from the same client may still be in flight with a separate
     * proxy leg.
     */
    private final Map<FiveTuple, Passed> kept = new ConcurrentHashMap<>();

    private volatile List<RelayLoop> loops = List.of();

    void among(List<RelayLoop> all) {
        loops = all;
    }

    @Override
    public boolean pass(int index, ClientLeg leg, ByteBuf message) {
        List<RelayLoop> all = loops;
        if (index >= all.size() || !(leg instanceof Passable from)) {
            return false;
        }
        RelayLoop there = all.get(index);
        Passed passed = new Passed(leg, from, there, kept);
        passed.take(RelayLoop.copy(message));
        return true;
    }

    /** A leg whose messages can be forwarded to another event loop. */
    interface Passable {

        /** Returns the event loop that owns the leg. */
        Executor home();

        /** Forwards later messages to {@code elsewhere}, or stops forwarding if it is null. */
        void follow(@Nullable Passed elsewhere);
    }

    /** The proxy for a client's leg on the other event loop. */
    static final class Passed extends ClientLeg {
        private final ClientLeg leg;
        private final Passable from;
        private final RelayLoop there;
        private final Map<FiveTuple, Passed> legs;

        Passed(ClientLeg leg, Passable from, RelayLoop there, Map<FiveTuple, Passed> legs) {
            super(leg.fiveTuple());
            this.leg = leg;
            this.from = from;
            this.there = there;
            this.legs = legs;
        }

        /** Forwards a message from the client. The message must have its own buffer. */
        void take(ByteBuf message) {
            if (!there.mayTake()) {
                message.release();
                return;
            }
            there.executor().execute(() -> {
                there.taken();
                there.relay().fromClient(current(), message);
            });
        }

        /**
         * Returns the leg that has the client's allocation, if an earlier message created one. A retransmitted request
         * can arrive before the client's own event loop has learned where to forward its messages.
         */
        private Passed current() {
            Passed known = legs.get(fiveTuple());
            if (known == null || known.there != there) {
                return this;
            }
            return known.leg == leg || transport() == Transport.UDP ? known : this;
        }

        /** Reports that the client's connection has closed. */
        void gone() {
            there.executor().execute(() -> there.relay().gone(this));
        }

        @Override
        public void send(ByteBuf message) {
            ByteBuf copy = RelayLoop.copy(message);
            message.release();
            from.home().execute(() -> leg.send(copy));
        }

        @Override
        public void close() {
            from.home().execute(leg::close);
        }

        @Override
        public void kept() {
            legs.put(fiveTuple(), this);
            from.home().execute(() -> {
                from.follow(this);
                leg.kept();
            });
        }

        @Override
        public void released() {
            legs.remove(fiveTuple(), this);
            from.home().execute(() -> {
                from.follow(null);
                leg.released();
            });
        }

        @Override
        public void splice(PeerConnection peer) {
            from.home().execute(() -> leg.splice(peer));
        }
    }
}
