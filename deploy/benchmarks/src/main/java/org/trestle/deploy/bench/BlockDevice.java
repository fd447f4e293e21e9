package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Reads the write counter of the disk that holds a directory. The counter of a process is unsuitable, because Linux adds a whole
 * large folio to it when one page of the folio changes.
 */
public final class BlockDevice {
    private static final int WRITTEN_SECTORS_FIELD = 6;
    private static final int SECTOR_BYTES = 512;

    private BlockDevice() {}

    /** Flushes the file system, and returns the bytes that all processes have written to its device, if it has one. */
    public static OptionalLong writtenBytes(Path directory) throws IOException {
        String device = ServerProcess.outputOrEmpty("stat", "--format=%Hd:%Ld", directory.toString());
        Path counters = Path.of("/sys/dev/block", device, "stat");
        if (!Files.isReadable(counters)) {
            return OptionalLong.empty();
        }
        ServerProcess.run(new ProcessBuilder("sync", "--file-system", directory.toString()), "");
        String sectors = Files.readString(counters).strip().split(" +", -1)[WRITTEN_SECTORS_FIELD];
        return OptionalLong.of(Long.parseLong(sectors) * SECTOR_BYTES);
    }
}
