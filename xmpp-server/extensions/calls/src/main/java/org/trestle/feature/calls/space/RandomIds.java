package org.trestle.feature.calls.space;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.UUID;

/** Generates identifiers from a given random source, so that tests can make them predictable. */
public final class RandomIds {
    private RandomIds() {}

    public static String uuid(SecureRandom random) {
        return UUID.nameUUIDFromBytes(bytes(random, 16)).toString();
    }

    /** Returns this many random bytes in hexadecimal notation. */
    public static String hex(SecureRandom random, int bytes) {
        return HexFormat.of().formatHex(bytes(random, bytes));
    }

    private static byte[] bytes(SecureRandom random, int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
