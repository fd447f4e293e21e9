package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;
import org.trestle.cluster.transport.PeerException.Kind;

/**
 * An outbound link that reconnects automatically: immediately after losing a stable connection, otherwise with
 * exponential backoff. Confined to its event loop.
 */
abstract class OutboundLink {
    /** A clone dials only so that the members can report it. A peer that has been upgraded ends the pause by dialing. */
    private static final Duration REFUSAL_PAUSE = Duration.ofSeconds(5);

    private final PeerLinkDependencies context;
    private final EventLoop loop;
    private final Peer peer;
    private final PeerLinkType role;
    private @Nullable OutboundConnection dial;
    private Timers.@Nullable Timer redial;
    private Duration pause;
    private long upSince;
    private boolean up;
    private boolean closed;

    OutboundLink(PeerLinkDependencies context, EventLoop loop, Peer peer, PeerLinkType role) {
        this.context = context;
        this.loop = loop;
        this.peer = peer;
        this.role = role;
        this.pause = context.limits.redialFirst();
    }

    final PeerLinkDependencies context() {
        return context;
    }

    final EventLoop loop() {
        return loop;
    }

    final Peer peer() {
        return peer;
    }

    final PeerLinkType role() {
        return role;
    }

    final boolean closed() {
        return closed;
    }

    /** Returns the established connection, or null. */
    final @Nullable OutboundConnection connection() {
        return up ? dial : null;
    }

    /** Connects now, unless the link is already connected or connecting. */
    final void connect() {
        if (closed || dial != null) {
            return;
        }
        Timers.Timer waiting = redial;
        if (waiting != null && isRefused()) {
            whenDown(new PeerException(
                    Kind.UNREACHABLE,
                    context.isClone() ? "this node is a clone" : peer + ": it runs an incompatible release"));
            return;
        }
        if (waiting != null) {
            waiting.cancel();
            redial = null;
        }
        OutboundConnection attempt = new OutboundConnection(context, this);
        dial = attempt;
        attempt.start();
    }

    private boolean isRefused() {
        return context.isClone() || context.isIncompatible(peer);
    }

    /** Closes the current connection and reconnects. */
    final void drop(String reason) {
        OutboundConnection current = dial;
        if (current != null) {
            current.end(Kind.UNREACHABLE, reason);
        }
    }

    final void close(String reason) {
        if (closed) {
            return;
        }
        closed = true;
        if (redial != null) {
            redial.cancel();
        }
        OutboundConnection current = dial;
        if (current != null) {
            current.end(Kind.UNREACHABLE, reason);
        } else {
            whenDown(new PeerException(Kind.UNREACHABLE, peer + ": " + reason));
        }
    }

    final void up(OutboundConnection by, FrameWriter outbox) {
        if (by == dial) {
            up = true;
            upSince = context.timers.nanos();
            whenUp(outbox);
        }
    }

    final void down(OutboundConnection by, PeerException cause) {
        if (by != dial) {
            return;
        }
        dial = null;
        boolean wasStable = up
                && context.timers.nanos() - upSince
                        >= context.limits.redialMax().toNanos();
        up = false;
        if (wasStable) {
            pause = context.limits.redialFirst();
        }
        whenDown(cause);
        if (wasStable) {
            connect();
        } else {
            redialLater();
        }
    }

    private void redialLater() {
        if (closed || dial != null) {
            return;
        }
        redial = context.timers.after(
                isRefused() ? REFUSAL_PAUSE : pause,
                () -> loop.execute(() -> {
                    redial = null;
                    connect();
                }));
        pause = new Backoff(context.limits.redialFirst(), context.limits.redialMax()).after(pause);
    }

    abstract void whenUp(FrameWriter outbox);

    /** Called when a connection attempt fails or the connection is lost. */
    abstract void whenDown(PeerException cause);

    abstract void received(FrameKind kind, long id, ByteBuf body);

    abstract void writabilityChanged(boolean writable);
}
