package org.trestle.deploy.histories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Shell;

/** A new ext4 file system in a file, which a test can freeze so that every write to it blocks, or deprive of power. Needs root. */
final class LoopDisk implements AutoCloseable {
    /** Thaws when its input ends or it is signalled, so that the file system also thaws if the test is killed. */
    private static final String FREEZER =
            "trap 'fsfreeze -u \"$0\"' EXIT; trap exit HUP INT TERM PIPE; fsfreeze -f \"$0\" && echo && read -r _";

    private final Path directory;
    private final Path image = Files.createTempFile("trestle-disk-", ".img");
    private final @Nullable Random losses;
    private @Nullable DiskCache cache;
    private @Nullable Process freezer;

    /**
     * Creates the file system and mounts it on {@code directory}.
     *
     * @param losses chooses the blocks that a power cut loses; null for a disk without a {@link #cache}
     */
    LoopDisk(Path directory, int mebibytes, @Nullable Random losses) throws IOException, InterruptedException {
        this.directory = Files.createDirectories(directory);
        this.losses = losses;
        image.toFile().deleteOnExit();
        Shell.run("truncate", "-s", mebibytes + "M", image.toString());
        Shell.run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-E", "lazy_journal_init=1", image.toString());
        mount();
        Files.delete(directory.resolve("lost+found"));
        Shell.run("chmod", "700", directory.toString());
    }

    void mount() throws IOException, InterruptedException {
        cache = losses == null ? null : new DiskCache(image, losses.nextLong());
        try {
            Path device = cache == null ? image : cache.device();
            Shell.run("mount", "-t", "ext4", "-o", "loop,noinit_itable", device.toString(), directory.toString());
        } finally {
            if (cache != null) {
                cache.detach();
            }
        }
    }

    DiskCache cache() {
        return Objects.requireNonNull(cache, "this disk cannot lose power");
    }

    void freeze() throws IOException {
        Process started = new ProcessBuilder("sh", "-c", FREEZER, directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        freezer = started;
        if (started.getInputStream().read() < 0) {
            throw new IOException("cannot freeze " + directory);
        }
    }

    void thaw() throws IOException, InterruptedException {
        Process running = freezer;
        freezer = null;
        if (running != null) {
            running.getOutputStream().close();
            running.waitFor();
        }
    }

    /** Unmounts the disk and those below it. */
    @Override
    public void close() throws IOException, InterruptedException {
        thaw();
        Shell.run("umount", "--lazy", directory.toString());
    }
}
