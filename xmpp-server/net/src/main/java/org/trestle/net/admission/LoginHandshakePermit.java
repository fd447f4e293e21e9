package org.trestle.net.admission;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The admission state of one login, which covers TLS, SASL, and resource binding or resumption. A {@link ConcurrentHandshakeLimiter}
 * limits how many logins run at once. Thread-safe.
 */
public final class LoginHandshakePermit {
    private static final AttributeKey<LoginHandshakePermit> ATTACHED =
            AttributeKey.valueOf(LoginHandshakePermit.class, "attached");

    final String address;
    final HandshakePriority preference;
    final ScheduledExecutorService loop;

    /** The time at which the handshake requested admission. */
    final long requested;

    final CompletableFuture<Boolean> admitted = new CompletableFuture<>();

    /**
     * The time at which this login was queued. When the login is admitted, it becomes the time of admission. Guarded by
     * the lock of its {@link ConcurrentHandshakeLimiter}.
     */
    long since;

    private final ConcurrentHandshakeLimiter gate;

    LoginHandshakePermit(
            ConcurrentHandshakeLimiter gate,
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
     * Reports that this login is waiting for the server's own {@code work}, such as a key derivation or a Raft commit.
     * The {@link ConcurrentHandshakeLimiter} normally gives the slot of a slow login to another login; it does not do so until the
     * work has completed.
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
     * Stores this handshake on the channel after it has been admitted for TLS. The SASL login that follows retrieves it
     * with {@link #detachFrom}, and so does not have to queue for admission a second time.
     */
    public void attachTo(Channel channel) {
        channel.attr(ATTACHED).set(this);
        channel.closeFuture().addListener(closed -> {
            if (detachFrom(channel) != null) {
                finish();
            }
        });
    }

    /**
     * Removes and returns the handshake that {@link #attachTo} stored on the channel, or returns null if there is none.
     * The caller must later call {@link #finish} on it.
     */
    public static @Nullable LoginHandshakePermit detachFrom(Channel channel) {
        return channel.hasAttr(ATTACHED) ? channel.attr(ATTACHED).getAndSet(null) : null;
    }
}
