package org.trestle.deploy.failover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/** A snapshot of a node's disk, taken while the node runs, from which it can be restored or cloned. */
public record MachineSnapshot(NodeProcess node, Path files) {

    public static MachineSnapshot of(NodeProcess node) throws IOException, InterruptedException {
        Path files =
                Files.createTempDirectory(node.directory().getParent(), "s").resolve("data");
        node.freeze();
        try {
            Shell.run("cp", "-a", node.directory().toString(), files.toString());
        } finally {
            node.thaw();
        }
        return new MachineSnapshot(node, files);
    }

    /** Replaces the files of the stopped node. Its directories stay, because some are mount points. */
    public void restore() throws IOException, InterruptedException {
        Shell.run("find", node.directory().toString(), "!", "-type", "d", "-delete");
        Shell.run("cp", "-a", files + "/.", node.directory().toString());
        ProcessCluster.delete(files.getParent());
    }

    /** Starts a machine from this snapshot at another address, and waits until it says that it is a clone. */
    public NodeProcess startClone(String address) throws IOException, InterruptedException {
        NodeProcess clone = new NodeProcess(files, node.name(), address, node.clientPort(), List.of());
        clone.start();
        try {
            clone.awaitConsole();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the clone says what it is: " + clone.tail(),
                    () -> clone.command("xmpp", "cluster", "status").contains("this machine is a clone"));
        } catch (AssertionError undetected) {
            clone.kill();
            throw undetected;
        }
        return clone;
    }
}
