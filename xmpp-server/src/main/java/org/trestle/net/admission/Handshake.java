package org.trestle.net.admission;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The admission state of one login, which covers TLS, SASL, and resource binding or resumption. A {@link HandshakeGate}
 * limits how many logins run at once. Thread-safe.
 */
public final class Handshake {
    private static final AttributeKey<Handshake> ATTACHED = AttributeKey.valueOf(Handshake.class, "attached");

    final String address;
    final HandshakePriority preference;
    final ScheduledExecutorService loop;

    /** The time at which the handshake requested admission. */
    final long requested;

    final CompletableFuture<Boolean> admitted = new CompletableFuture<>();

    /**
     * The time at which this login entered the waiting queue or, once admitted, was allowed to start. Guarded by the
     * lock of its {@link HandshakeGate}.
     */
    long since;

    private final HandshakeGate gate;

    Handshake(
            HandshakeGate gate,
            String address,
            HandshakePriority preference,
            ScheduledExecutorService loop,
            long requested) {
        this.requested = requested;
        this.gate = gate;
        this.address = address;
        this.preference = preference;
        this.loop = loop;
    }

    /** Completes on the connection's loop with true when the handshake may proceed, or with false when it is refused. */
    public CompletableFuture<Boolean> admitted() {
        return admitted;
    }

    /**
     * Tells the {@link HandshakeGate} that this login is waiting for the node's own {@code work}, such as a key
     * derivation or a commit. The login's slot, its place among the concurrent logins, does not expire until the work
     * has completed.
     */
    public void awaits(CompletionStage<?> work) {
        if (!work.toCompletableFuture().isDone()) {
            gate.serverWorks(this, work);
        }
    }

    /** Reports that the client has its session, and frees this login's slot so that another login can start. */
    public void succeed() {
        gate.succeeded(this);
    }

    /**
     * Ends this login's admission: frees its slot among the concurrent logins, or removes it from the waiting queue.
     * Further calls have no effect.
     */
    public void finish() {
        gate.finish(this);
    }

    /**
     * Stores this admitted handshake on the channel. The login that follows TLS can then continue with it, instead of
     * waiting for admission a second time.
     */
    public void attachTo(Channel channel) {
        channel.attr(ATTACHED).set(this);
        channel.closeFuture().addListener(closed -> {
            if (detachFrom(channel) != null) {
                finish();
            }
        });
    }

    /** Returns the handshake attached to a connection, if any. The caller becomes responsible for finishing it. */
    public static @Nullable Handshake detachFrom(Channel channel) {
        return channel.hasAttr(ATTACHED) ? channel.attr(ATTACHED).getAndSet(null) : null;
    }
}
