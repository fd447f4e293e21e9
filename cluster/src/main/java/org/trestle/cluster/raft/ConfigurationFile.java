package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.storage.StorageException;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/**
 * Stores the list of members in Atomix's format, but replaces the file atomically. Atomix overwrites it in several steps,
 * between which it is unreadable. The term is in the {@link TermFile}. Runs on the Raft thread.
 */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // The overrides share no buffer.
final class ConfigurationFile extends MetaStore {
    static final String FILE = LogDirectory.PREFIX + ".conf";
    private static final int HEADER_BYTES = 1 + 4;
    private static final Serializer FORMAT = Serializer.using(AtomixSerialization.STORAGE);

    private final Path directory;
    private final LogWriteGuard writes;

    ConfigurationFile(RaftStorage storage, LogWriteGuard writes) {
        super(storage, FORMAT);
        close(); // The files that the superclass has opened are not used.
        directory = storage.directory().toPath();
        this.writes = writes;
    }

    /** Returns null if no configuration has been stored. Throws a runtime exception if the file is damaged. */
    static @Nullable Configuration read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        ByteBuffer in = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
        if (!in.hasRemaining() || in.get() == 0) {
            return null;
        }
        byte[] body = new byte[Objects.checkIndex(in.getInt(), in.capacity())];
        in.get(body);
        return FORMAT.decode(body);
    }

    @Override
    public @Nullable Configuration loadConfiguration() {
        try {
            return read(directory);
        } catch (IOException failure) {
            throw new StorageException(failure);
        }
    }

    @Override
    public void storeConfiguration(Configuration configuration) {
        byte[] body = FORMAT.encode(configuration);
        // Atomix, which reads the file in earlier releases, expects its size to be a power of two.
        ByteBuffer content = ByteBuffer.allocate(2 * Integer.highestOneBit(HEADER_BYTES + body.length));
        content.put((byte) 1).putInt(body.length).put(body);
        writes.run(() -> DurableFiles.write(directory.resolve(FILE), content.array()));
    }
}
