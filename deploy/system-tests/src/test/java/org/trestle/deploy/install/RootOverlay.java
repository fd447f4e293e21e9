package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/**
 * A writable copy of a minimal Debian system, whose changes stay in memory.
 */
final class RootOverlay {
    static final String DEBIAN_12 = "bookworm";
    static final String DEBIAN_13 = "trixie";

    private RootOverlay() {}

    /** Mounts a copy of Debian 13 as the subdirectory {@code machine} of an empty directory, until {@code closing} is closed. */
    static Path mount(Path place, TestResources closing) throws IOException, InterruptedException {
        return mount(place, closing, List.of());
    }

    /** Mounts a copy that also has the files of these results of {@link #toLayer}. */
    static Path mount(Path place, TestResources closing, List<Path> added) throws IOException, InterruptedException {
        return mount(place, closing, added, DEBIAN_13);
    }

    static Path mount(Path place, TestResources closing, List<Path> added, String release)
            throws IOException, InterruptedException {
        Shell.run("mount", "-t", "tmpfs", "tmpfs", place.toString());
        // A lazy unmount succeeds even if a process is left, so deleting the directory never descends into the copy.
        closing.add(() -> Shell.run("umount", "--lazy", place.toString()));
        for (String folder : List.of("new", "work", "machine")) {
            Files.createDirectory(place.resolve(folder));
        }
        Path root = place.resolve("machine");
        String layers = "lowerdir=" + added.stream().map(layer -> layer + ":").collect(Collectors.joining())
                + image(release) + ",upperdir=" + place.resolve("new") + ",workdir=" + place.resolve("work");
        Shell.run("mount", "-t", "overlay", "overlay", "-o", layers, root.toString());
        closing.add(() -> Shell.run("umount", "--lazy", root.toString()));
        return root;
    }

    /** Unmounts a copy, and returns the directory with its changes. */
    static Path toLayer(Path root) throws IOException, InterruptedException {
        Shell.run("umount", root.toString());
        return root.resolveSibling("new");
    }

    /** Returns the directory of the system. The first call on a host downloads and builds it. */
    private static String image(String release) throws IOException, InterruptedException {
        Programs.need("debootstrap");
        Shell.Result built = Shell.tryRun("system-tests/src/test/sh/machine-image", release);
        assertEquals(0, built.exit(), built.text());
        return built.text().lines().reduce((earlier, later) -> later).orElseThrow();
    }
}
