package org.trestle.store.blob;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Stores immutable blobs by name. {@code BlobStoreConformance} tests this contract for every implementation. All methods
 * block. Thread-safe.
 */
public interface BlobStore {
    /** The names that a store accepts. They are safe as file names and as parts of URLs. */
    Pattern NAME = Pattern.compile("[0-9a-z][0-9a-z-]{6,98}[0-9a-z]");

    /**
     * Stores the first {@code size} bytes of a stream. When the call returns, the blob is durable. If the stream fails or
     * ends early, nothing is stored.
     */
    void put(String name, long size, InputStream content) throws IOException;

    /**
     * Opens a blob for reading from an offset that is below its size.
     *
     * @throws NoSuchFileException if there is no such blob
     */
    InputStream open(String name, long offset) throws IOException;

    /** Returns the size of a blob in bytes, or -1 if there is no such blob. */
    long size(String name) throws IOException;

    /** Deletes a blob if it exists. */
    void delete(String name) throws IOException;

    /** Passes the name of each blob to the visitor, in no particular order. */
    void list(Consumer<String> visitor) throws IOException;

    /** Checks cheaply that the store can be reached. A local store has nothing to check. */
    default void ping() throws IOException {}

    /** Returns whether the content of a blob that this object has deleted remains in the store, as an old version. */
    default boolean keepsDeletedContent() {
        return false;
    }

    /** Returns the name if it is valid, and throws {@link IllegalArgumentException} otherwise. */
    static String checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid blob name");
        }
        return name;
    }
}
