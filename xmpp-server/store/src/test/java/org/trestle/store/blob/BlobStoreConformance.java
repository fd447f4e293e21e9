package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract of {@link BlobStore}. Each implementation has a subclass. */
abstract class BlobStoreConformance {
    private static final String NAME = "0123-abcd";

    private BlobStore store;

    /** Returns an empty store. */
    abstract BlobStore newStore() throws Exception;

    @BeforeEach
    void open() throws Exception {
        store = newStore();
    }

    private static byte[] content(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private byte[] read(long offset) throws IOException {
        try (InputStream in = store.open(NAME, offset)) {
            return in.readAllBytes();
        }
    }

    private Set<String> names() throws IOException {
        Set<String> names = new HashSet<>();
        store.list(name -> assertTrue(names.add(name), name));
        return names;
    }

    @Test
    void readsWhatWasStoredFromAnyOffset() throws Exception {
        for (int size : new int[] {1, 65_536, 5_000_001}) {
            byte[] content = content(size);
            store.put(NAME, size, new ByteArrayInputStream(content));
            assertEquals(size, store.size(NAME));
            for (int offset : new int[] {0, size / 2, size - 1}) {
                assertArrayEquals(Arrays.copyOfRange(content, offset, size), read(offset));
            }
        }
    }

    @Test
    void reportsMissingBlobsAndDeletesIdempotently() throws Exception {
        store.ping();
        store.put(NAME, 1, new ByteArrayInputStream(content(1)));
        store.delete(NAME);
        store.delete(NAME);
        assertEquals(-1, store.size(NAME));
        assertThrows(NoSuchFileException.class, () -> read(0));
        assertEquals(Set.of(), names());
    }

    @Test
    void storesNothingIfTheContentIsShortOrDamaged() throws Exception {
        byte[] content = content(300_000);
        assertThrows(IOException.class, () -> store.put(NAME, content.length + 1, new ByteArrayInputStream(content)));
        assertThrows(
                ChecksumException.class,
                () -> store.put(
                        NAME,
                        content.length,
                        new VerifyingInputStream(new ByteArrayInputStream(content), content.length, "0".repeat(64))));
        assertEquals(-1, store.size(NAME));
        assertEquals(Set.of(), names());
    }

    @Test
    void listsManyBlobsThatWereStoredConcurrently() throws Exception {
        Set<String> stored =
                IntStream.range(0, 105).mapToObj("blob-%04d"::formatted).collect(Collectors.toSet());
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            for (Future<Boolean> done : threads.invokeAll(stored.stream()
                    .<Callable<Boolean>>map(name -> () -> {
                        store.put(name, 1, new ByteArrayInputStream(content(1)));
                        return true;
                    })
                    .toList())) {
                done.get();
            }
        } finally {
            threads.shutdown();
        }
        assertEquals(stored, names());
    }

    @Test
    void rejectsNamesThatCouldLeaveTheStore() {
        for (String name : List.of("", "../../secret", "abcdefgh/ab", "abcdefgh?acl", "a".repeat(200))) {
            assertThrows(IllegalArgumentException.class, () -> store.size(name), name);
        }
    }
}
