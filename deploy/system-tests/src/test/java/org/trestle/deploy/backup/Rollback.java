package org.trestle.deploy.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.trestle.deploy.bridge.JoinLeaveRoomClient;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;

/** Rolls a running cluster back to a backup, after {@code leaver} has left a room and {@code joiner} has joined it. */
public record Rollback(JoinLeaveRoomClient leaver, JoinLeaveRoomClient joiner, Path directory, HistoryFile history) {

    public void run(NodeProcess node) throws IOException, InterruptedException {
        join(leaver);
        Path file = directory.resolve("history.bak");
        Files.deleteIfExists(file);
        history.write("director", node.name(), EventType.BACKS_UP);
        backup(node, "snapshot", file);
        leave(leaver);
        join(joiner);
        history.write("director", node.name(), EventType.ROLLS_BACK);
        backup(node, "rollback --force", file);
        history.write("director", node.name(), EventType.ROLLED_BACK);
    }

    public void finish() {
        leave(joiner);
    }

    private static void join(JoinLeaveRoomClient visitor) {
        visitor.join();
        Await.untilTrue(Await.TIMEOUT, () -> "the visitor reads the room", visitor::isReading);
    }

    private static void leave(JoinLeaveRoomClient visitor) {
        visitor.leave();
        long now = System.nanoTime();
        Await.untilTrue(Await.TIMEOUT, () -> "the visitor has left", () -> visitor.isAcknowledgedSince(now));
    }

    /** Runs in {@link #directory}, because a rollback saves the previous state in its working directory. */
    private void backup(NodeProcess node, String command, Path file) throws IOException, InterruptedException {
        Files.writeString(directory.resolve("passphrase"), "correct horse battery\n");
        Shell.run(
                "sh",
                "-c",
                "cd \"$1\" && \"$2\" backup " + command + " \"$3\" --password-file passphrase --node \"$4\"",
                "sh",
                directory.toString(),
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                file.toString(),
                node.directory().toString());
    }
}
