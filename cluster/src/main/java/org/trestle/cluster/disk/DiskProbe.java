package org.trestle.cluster.disk;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.disk.DiskStallDetector.DiskThread;

/**
 * Regularly writes and flushes one block on each file system that holds one of the given directories. The files are
 * unlinked as soon as they are open, so they appear in no directory.
 */
final class DiskProbe implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);
    private static final String FILE = ".disk-probe";

    private final List<Path> directories;
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("disk-probe", true));
    /** The open file on each device. Confined to the probe's thread. */
    private final Map<Object, FileChannel> files = new HashMap<>();

    private volatile List<DiskThread> threads = List.of();

    DiskProbe(List<Path> directories, Duration interval) {
        this.directories = List.copyOf(directories);
        executor.scheduleWithFixedDelay(this::writeAll, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the probe's thread with the directory that it is using, or nothing before its first round. */
    List<DiskThread> threads() {
        return threads;
    }

    private void writeAll() {
        Set<Object> devices = new HashSet<>();
        for (Path directory : directories) {
            threads = List.of(new DiskThread(Thread.currentThread(), directory));
            try {
                if (Files.isDirectory(directory)) {
                    Object device = Files.getAttribute(directory, "unix:dev");
                    if (devices.add(device)) {
                        write(directory, device);
                    }
                }
            } catch (IOException failure) {
                // A disk that answers with an error has not stalled. The owners of its files report such errors.
                LOG.debug("the disk probe cannot write in {}: {}", directory, failure.toString());
            }
        }
    }

    private void write(Path directory, Object device) throws IOException {
        FileChannel file = files.get(device);
        if (file == null) {
            file = FileChannel.open(
                    directory.resolve(FILE),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
            files.put(device, file);
        }
        file.write(ByteBuffer.allocate(Long.BYTES), 0);
        file.force(false);
    }

    private void closeFiles() {
        for (FileChannel file : files.values()) {
            try {
                file.close();
            } catch (IOException failure) {
                LOG.debug("the disk probe cannot close its file: {}", failure.toString());
            }
        }
    }

    /** Stops the probe without waiting for it, because its thread may be blocked. */
    @Override
    public void close() {
        executor.execute(this::closeFiles);
        executor.shutdown();
    }
}
