package org.trestle.base.crypto;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/** Recognizes a repeated secret without keeping it. The key is random and exists only in this object. Thread-safe. */
public final class Fingerprints {
    private final byte[] key = new byte[32];

    public Fingerprints() {
        new SecureRandom().nextBytes(key);
    }

    /** Returns a value that is equal for equal arguments. {@code scope} must not contain a zero character. */
    public long of(String scope, String secret) {
        return ByteBuffer.wrap(Hmac.of("HmacSHA256", key, (scope + "\0" + secret).getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }
}
