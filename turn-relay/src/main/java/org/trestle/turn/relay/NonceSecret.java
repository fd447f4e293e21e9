package org.trestle.turn.relay;

import java.security.SecureRandom;

/**
 * The secret that lets the relays of all event loops verify each other's nonces. A request may arrive on one loop and
 * be forwarded to another ({@link CrossLoopRequestForwarder}). The nonce keys are derived from this secret and rotate over time.
 */
public final class NonceSecret {
    private final byte[] bytes = new byte[32];
    private final long startNanos;

    /** @param startNanos the current monotonic time; all relays that share the secret must use the same clock */
    public NonceSecret(SecureRandom random, long startNanos) {
        random.nextBytes(bytes);
        this.startNanos = startNanos;
    }

    byte[] bytes() {
        return bytes;
    }

    long startNanos() {
        return startNanos;
    }
}
