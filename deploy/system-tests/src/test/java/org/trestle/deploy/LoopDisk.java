package org.trestle.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A new ext4 file system in a file, which a test can freeze so that every write to it blocks. Needs root. */
final class LoopDisk implements AutoCloseable {
    /** Thaws when its input ends or it is signalled, so that the file system also thaws if the test is killed. */
    private static final String FREEZER =
            "trap 'fsfreeze -u \"$0\"' EXIT; trap exit HUP INT TERM PIPE; fsfreeze -f \"$0\" && echo && read -r _";

    private final Path directory;
    private @Nullable Process freezer;

    /** Creates the file system and mounts it on {@code directory}. */
    LoopDisk(Path directory) throws IOException, InterruptedException {
        this.directory = Files.createDirectories(directory);
        Path image = Files.createTempFile("trestle-disk-", ".img");
        try {
            Shell.run("truncate", "-s", "2G", image.toString());
            Shell.run("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", image.toString());
            Shell.run("mount", "-o", "loop,noinit_itable", image.toString(), directory.toString());
        } finally {
            Files.delete(image);
        }
        Files.delete(directory.resolve("lost+found"));
        Shell.run("chmod", "700", directory.toString());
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

    @Override
    public void close() throws IOException, InterruptedException {
        thaw();
        Shell.run("umount", "--lazy", directory.toString());
    }
}
