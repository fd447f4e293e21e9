package org.trestle.node;

import java.security.SecureRandom;

/** A predictable random source that counts up, so that secrets are the same in every run. */
final class CountingRandom extends SecureRandom {
    private static final long serialVersionUID = 1L;
    private int next;

    @Override
    public void nextBytes(byte[] bytes) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) next++;
        }
    }

    @Override
    public int nextInt(int bound) {
        return next++ % bound;
    }
}
