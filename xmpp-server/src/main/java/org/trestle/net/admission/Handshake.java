package org.trestle.net.admission;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/** One login on its way through a {@link HandshakeGate}: TLS, SASL, and binding or resumption. Thread-safe. */
public final class Handshake {
    private static final AttributeKey<Handshake> ATTACHED = AttributeKey.valueOf(Handshake.class, "attached");

    final String address;
    final Preference preference;
    final ScheduledExecutorService loop;

    /** The time at which the handshake requested admission. */
    final long requested;

    final CompletableFuture<Boolean> admitted = new CompletableFuture<>();

    /** When the handshake entered its queue or took its slot. Guarded by the lock of the gate. */
    long since;

    private final HandshakeGate gate;

    Handshake(
            HandshakeGate gate, String address, Preference preference, ScheduledExecutorService loop, long requested) {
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
     * Keeps this handshake's slot from expiring until {@code work}, such as a key derivation or a commit, has
     * completed.
     */
    public void awaits(CompletionStage<?> work) {
        if (!work.toCompletableFuture().isDone()) {
            gate.serverWorks(this, work);
        }
    }

    /** Reports that the client has its session, and releases the slot. */
    public void succeed() {
        gate.succeeded(this);
    }

    /** Releases the slot or the place in the queue. Further calls have no effect. */
    public void finish() {
        gate.finish(this);
    }

    /** Keeps this handshake with a connection whose TLS has been admitted, so that its login is not queued a second time. */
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
