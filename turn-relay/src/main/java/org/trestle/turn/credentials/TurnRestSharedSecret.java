package org.trestle.turn.credentials;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A key from which time-limited credentials are derived. Several keys can be valid at once, so that a new key can be
 * introduced while credentials from the previous key are still in use.
 *
 * @param epoch 1 for the first key; each new key gets the next number, and numbers are never reused
 * @param secret the key, as configured in the programs that issue credentials
 * @param retired the time from which credentials derived from this key are refused; null while the key is valid.
 *     Retired keys are kept for a while so that a refusal can identify them
 */
public record TurnRestSharedSecret(
        int epoch, String secret, Instant created, @Nullable Instant retired) {
    /** The minimum length, in characters, of a key that an operator supplies. */
    public static final int MIN_SECRET_LENGTH = 16;

    public TurnRestSharedSecret {
        if (epoch < 1) {
            throw new IllegalArgumentException("epochs begin at 1");
        }
        if (secret.isEmpty()) {
            throw new IllegalArgumentException("a key cannot be empty");
        }
    }

    public boolean valid() {
        return retired == null;
    }

    public TurnRestSharedSecret retired(Instant when) {
        return new TurnRestSharedSecret(epoch, secret, created, when);
    }

    @Override
    public String toString() {
        return "TurnRestSharedSecret[epoch=" + epoch + ", valid=" + valid() + "]";
    }
}
