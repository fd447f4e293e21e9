package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/**
 * Applies one host fault after another to a node, and checks that {@code trestle doctor} names the cause first. Skipped
 * if a small file system cannot be mounted.
 */
@Timeout(300)
@Tag("system")
final class MachineFaultsIT {
    private static final List<String> NOBODY = List.of("setpriv", "--reuid", "nobody", "--clear-groups");
    private static final long LEFT = 40L << 20;
    private static final int MORE = 8;

    private Path directory;
    private Path disk;
    private NodeProcess node;

    @BeforeEach
    void start() throws Exception {
        directory = Files.createTempDirectory("trestle-it-");
        disk = Files.createDirectory(directory.resolve("disk"));
        try {
            Shell.run("mount", "-t", "tmpfs", "-o", "size=300m", "none", disk.toString());
        } catch (IOException notPermitted) {
            abort("SKIPPED: nothing can be mounted here: " + notPermitted.getMessage());
        }
        List<String> reach = new ArrayList<>(NOBODY);
        reach.addAll(List.of(
                "test", "-x", NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString()));
        if (Shell.tryRun(reach.toArray(String[]::new)).exit() != 0) {
            abort("SKIPPED: the user nobody cannot reach the distribution");
        }
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        node = new NodeProcess(disk.resolve("n1"), "node1", "127.0.0.1", base, List.of());
        node.start();
        node.awaitConsole();
    }

    @AfterEach
    void stop() throws Exception {
        if (node != null) {
            node.kill();
        }
        Shell.tryRun("umount", disk.toString());
        ProcessCluster.delete(directory);
    }

    private void first(String cause, String... before) throws Exception {
        List<String> command = new ArrayList<>(List.of(before));
        command.addAll(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "doctor",
                "--config",
                disk.resolve("node1.conf").toString()));
        String received = Shell.tryRun(command.toArray(String[]::new)).text();
        assertTrue(
                received.lines().findFirst().orElse("").contains(cause), () -> cause + " is named first:\n" + received);
    }

    @Test
    void theCauseIsNamedFirst() throws Exception {
        long open;
        try (Stream<Path> files = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
            open = files.count();
        }
        Shell.run("prlimit", "--pid", Long.toString(node.pid()), "--nofile=" + (open + MORE) + ":");
        first("file descriptors in use");

        Path fill = disk.resolve("fill");
        try (RandomAccessFile file = new RandomAccessFile(fill.toFile(), "rw")) {
            byte[] block = new byte[1 << 20];
            while (disk.toFile().getUsableSpace() > LEFT) {
                file.write(block);
            }
        }
        Await.untilTrue(Await.TIMEOUT, () -> "the node stops:\n" + node.tail(), () -> !node.alive());
        first("the disk of " + node.directory() + " is full");
        Files.delete(fill);

        try (ServerSocket taken = new ServerSocket(node.clientPort(), 1, InetAddress.getByName(node.address()))) {
            first("port " + taken.getLocalPort() + " (clients) on 127.0.0.1 is in use by process");
        }
        anUnreadableFile();
    }

    private void anUnreadableFile() throws Exception {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
        Files.setPosixFilePermissions(disk.resolve("node1.conf"), PosixFilePermissions.fromString("rw-r--r--"));
        Path file = node.directory().resolve("cluster/log/raft.conf");
        Shell.run("chown", "-R", "nobody", node.directory().toString());
        Shell.run("chown", "root", file.toString());
        first("the node's user nobody cannot read and write " + file, NOBODY.toArray(String[]::new));
    }
}
