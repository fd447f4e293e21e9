package org.trestle.deploy.histories;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;

/** The volatile write cache of a {@link LoopDisk}, which lasts until one power cut. Controls {@code disk_cache.py}. */
final class DiskCache {
    private static final String SCRIPT = "system-tests/src/test/python/disk_cache.py";

    private final Path mountPoint = Files.createTempDirectory("trestle-cache-");
    private final Process server;
    private final BufferedReader output;

    DiskCache(Path image, long seed) throws IOException {
        server = new ProcessBuilder(
                        "/usr/bin/python3", SCRIPT, image.toString(), mountPoint.toString(), Long.toString(seed))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        output = server.inputReader();
        if (output.readLine() == null) {
            Files.delete(mountPoint);
            throw new IOException(
                    "cannot create a disk that loses power; that needs /dev/fuse and the package python3-fusepy");
        }
    }

    /** Returns the file that stands for the image. */
    Path device() {
        return mountPoint.resolve("disk");
    }

    /** Removes the name of the {@link #device}. The cache ends by itself when nothing has the device open any more. */
    void detach() throws IOException, InterruptedException {
        Shell.run("umount", "--lazy", mountPoint.toString());
        Files.delete(mountPoint);
    }

    /** Makes the power fail during the next flush, which stops these nodes. */
    void schedulePowerCut(List<NodeProcess> nodes) throws IOException {
        server.outputWriter()
                .append(nodes.stream()
                        .map(node -> Long.toString(node.pid()))
                        .collect(Collectors.joining(" ", "", "\n")))
                .flush();
    }

    /** Waits until the power has failed, and returns the number of blocks that the cache has lost. */
    int awaitPowerCut() throws IOException {
        return Integer.parseInt(output.readLine());
    }

    /** Kills the stopped nodes, and lets their flushes return. */
    void killNodes() throws IOException {
        server.getOutputStream().close();
    }
}
