package org.trestle.auth.scram;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;

final class KeyDerivationTest {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    @Test
    void derivesBothHashesWithSaltsOfTheirOwn() throws Exception {
        try (KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 10)) {
            ScramKeys keys = derivation.keys("secret").toCompletableFuture().get(60, TimeUnit.SECONDS);
            assertFalse(Arrays.equals(keys.sha1().salt(), keys.sha256().salt()));
            assertTrue(KeyDerivation.matchesNow(keys.sha1(), "secret"));
            assertTrue(KeyDerivation.matchesNow(keys.sha256(), "secret"));
            assertTrue(KeyDerivation.matchesNow(keys.sha512(), "secret"));
            assertTrue(derivation.matches(keys, "secret").toCompletableFuture().get(60, TimeUnit.SECONDS));
            assertFalse(derivation.matches(keys, "Secret").toCompletableFuture().get(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void aFullQueueRefusesAndCounts() throws Exception {
        try (KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 2)) {
            List<CompletableFuture<ScramKeys>> asked = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                asked.add(derivation.keys("secret" + i).toCompletableFuture());
            }
            long refused = derivation.refused();
            assertTrue(refused > 400, "refused " + refused);
            ExecutionException failure =
                    assertThrows(ExecutionException.class, () -> asked.get(499).get(60, TimeUnit.SECONDS));
            assertInstanceOf(RejectedExecutionException.class, failure.getCause());
            asked.get(0).get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void keysSurviveTheirEncoding() {
        ScramKeys keys = keys();
        ScramKeys read = FORMAT.read(FORMAT.write(keys::encode), ScramKeys::decode);
        assertArrayEquals(keys.sha1().storedKey(), read.sha1().storedKey());
        assertArrayEquals(keys.sha256().serverKey(), read.sha256().serverKey());
        assertArrayEquals(keys.sha256().salt(), read.sha256().salt());
        assertEquals(4096, read.sha1().iterations());
    }

    @Test
    void corruptKeysAreRefusedOrReadWithoutOtherFailures() {
        ScramKeys keys = keys();
        byte[] encoded = FORMAT.write(keys::encode);
        for (int length = 0; length < encoded.length; length++) {
            byte[] cut = Arrays.copyOf(encoded, length);
            assertThrows(UnreadableDataException.class, () -> FORMAT.read(cut, ScramKeys::decode));
        }
        for (int i = 0; i < encoded.length; i++) {
            byte[] changed = encoded.clone();
            changed[i] ^= (byte) 0x80;
            try {
                FORMAT.read(changed, ScramKeys::decode);
            } catch (UnreadableDataException refused) {
                assertFalse(String.valueOf(refused.getMessage()).isBlank());
            }
        }
    }

    private static ScramKeys keys() {
        return new ScramKeys(
                KeyDerivation.key(ScramHash.SHA_1, "p", new byte[] {1, 2, 3}, 4096),
                KeyDerivation.key(ScramHash.SHA_256, "p", new byte[] {4, 5, 6}, 5000),
                KeyDerivation.key(ScramHash.SHA_512, "p", new byte[] {7, 8, 9}, 4096));
    }
}
