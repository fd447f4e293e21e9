package org.trestle.node;

import java.security.SecureRandom;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** A predictable random source that counts up, so that secrets are the same in every run. */
final class CountingRandom extends SecureRandom {
    private static final long serialVersionUID = 1L;
    private int next;
    private @Nullable Random seeded;

    /** Stops counting, which repeats its bytes after 256, and so gives equal IDs in a test that creates many things. */
    void useSeed(long seed) {
        seeded = new Random(seed);
    }

    @Override
    public void nextBytes(byte[] bytes) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) nextInt(256);
        }
    }

    @Override
    public int nextInt(int bound) {
        return seeded == null ? next++ % bound : seeded.nextInt(bound);
    }
}
