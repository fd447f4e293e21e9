package org.trestle.node.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.node.shell.UnusableFileException;

final class SealTest {
    private static final String PASSPHRASE = "Grüße an alle";

    private final Seal seal = Seal.of(PASSPHRASE, new SecureRandom());

    private byte[] sealed(byte[] content) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (SealedOutput out = new SealedOutput(file, seal)) {
            out.write(content);
        }
        return file.toByteArray();
    }

    private byte[] opened(byte[] file) throws IOException {
        ByteArrayInputStream in = new ByteArrayInputStream(file);
        assertArrayEquals(seal.header(), in.readNBytes(seal.header().length));
        return new SealedInput(in, seal).readAllBytes();
    }

    private static byte[] content(int size) {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        return content;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, Seal.BLOCK - 1, Seal.BLOCK, Seal.BLOCK + 1, 3 * Seal.BLOCK})
    void whatWasSealedComesBack(int size) throws IOException {
        assertArrayEquals(content(size), opened(sealed(content(size))));
    }

    @Test
    void nothingCanBeChangedLeftOutOrMoved() throws IOException {
        byte[] file = sealed(content(2 * Seal.BLOCK + 10));
        int header = seal.header().length;
        int block = Seal.BLOCK + Seal.TAG;
        for (int at : new int[] {header, header + block - 1, header + block, file.length - 1}) {
            byte[] changed = file.clone();
            changed[at] ^= 1;
            assertThrows(UnusableFileException.class, () -> opened(changed), "octet " + at);
        }
        for (int length : new int[] {header, header + 5, header + block, header + 2 * block, file.length - 1}) {
            assertThrows(UnusableFileException.class, () -> opened(Arrays.copyOf(file, length)), "cut to " + length);
        }
        byte[] swapped = file.clone();
        System.arraycopy(file, header, swapped, header + block, block);
        System.arraycopy(file, header + block, swapped, header, block);
        assertThrows(UnusableFileException.class, () -> opened(swapped));
    }

    private static String refusal(byte[] file, String passphrase) {
        return String.valueOf(assertThrows(
                        UnusableFileException.class,
                        () -> Seal.read(new DataInputStream(new ByteArrayInputStream(file)), passphrase))
                .getMessage());
    }

    @Test
    void theHeaderSaysWhatIsWrong() throws IOException {
        byte[] file = sealed(content(10));
        assertArrayEquals(
                seal.key().getEncoded(),
                Seal.read(new DataInputStream(new ByteArrayInputStream(file)), "Gru\u0308ße an alle")
                        .key()
                        .getEncoded(),
                "letters may be composed or not");
        assertTrue(refusal(file, "another one").contains("the passphrase is wrong"));
        assertTrue(refusal(Arrays.copyOf(file, 30), PASSPHRASE).contains("truncated"));
        byte[] damaged = file.clone();
        damaged[20] ^= 1;
        assertTrue(refusal(damaged, PASSPHRASE).contains("damaged"));
        assertTrue(refusal("PK something else entirely".getBytes(StandardCharsets.US_ASCII), PASSPHRASE)
                .contains("not a Trestle backup"));
        byte[] newer = file.clone();
        newer["Trestle backup ".length()] = '2';
        assertTrue(refusal(newer, PASSPHRASE).contains("newer version"));
    }

    @Test
    void aNewerTrestleIsKnownByItsNumbers() {
        assertTrue(Versions.isNewer("0.10.0", "0.9.3-SNAPSHOT"));
        assertFalse(Versions.isNewer("0.1.0", "0.1.0-SNAPSHOT"));
        assertFalse(Versions.isNewer("0.1.9", "1.0.0"));
        assertFalse(Versions.isNewer("development", "0.1.0"));
        assertEquals(
                "it was written by Trestle 99.0.0, and this is 0.1.0; install that version or a later one",
                assertThrows(UnusableFileException.class, () -> Versions.check("99.0.0", "0.1.0"))
                        .getMessage());
    }
}
