package org.trestle.runtime.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.process.DataDirectoryLock;

/** Tests the errors for a user who cannot read the data directory. Tests often run as root, who can read everything. */
final class UnreachableNodeDiagnosisTest {
    @TempDir
    Path directory;

    @Test
    void namesTheOwnerAndTheRemedy() {
        assertEquals(
                "the node in /srv/x is running, but accepts commands only from trestle and root; type: sudo -u trestle xmpp --node /srv/x …",
                UnreachableNodeDiagnosis.explainOtherOwner("xmpp", Path.of("/srv/x"), "trestle", true));
        assertEquals(
                "whether a node runs in /var/lib/trestle can be checked only by root; type: sudo -u root turn …",
                UnreachableNodeDiagnosis.explainOtherOwner("turn", Path.of("/var/lib/trestle"), "root", false));
    }

    /** A node started by root would create files that the node's own user cannot write. */
    @Test
    void aNodeIsStartedAsItsOwnUser() throws Exception {
        assertEquals("systemctl start trestle", NodeStartCommandHint.packaged(true, "trestle", "root"));
        assertEquals(
                "runuser -u trestle -- trestle run --config /etc/trestle/trestle.conf",
                NodeStartCommandHint.packaged(false, "trestle", "root"));
        assertEquals("trestle run", NodeStartCommandHint.of(directory));
    }

    /** Kubernetes creates such volumes. */
    @Test
    void rootIsNotSuggestedForADirectoryOwnedByRoot() {
        assertEquals(
                "trestle run --config /etc/trestle/trestle.conf",
                NodeStartCommandHint.packaged(false, "root", "trestle"));
    }

    @Test
    void anyUserCanSeeThatANodeIsRunning() throws Exception {
        Path socket = directory.resolve(ConsoleServer.SOCKET);
        try (ConsoleServer server = ConsoleServer.open(directory, 1, (invocation, terminal) -> 0)) {
            assertTrue(UnreachableNodeDiagnosis.listens(socket));
            assertFalse(UnreachableNodeDiagnosis.listens(directory.resolve("other.sock")));
        }
    }

    @Test
    void aNodeIsFoundUnderEveryNameOfItsDirectory() throws Exception {
        Path target = Files.createDirectory(directory.resolve("target"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), target);
        for (Path bound : List.of(target, link)) {
            try (ConsoleServer server = ConsoleServer.open(bound, 1, (invocation, terminal) -> 0)) {
                assertTrue(CommandLineClient.isRunning(target) && CommandLineClient.isRunning(link));
                assertFalse(CommandLineClient.isRunning(directory));
            }
        }
    }

    @Test
    void aNodeIsFoundByItsLock() throws Exception {
        try (DataDirectoryLock lock = DataDirectoryLock.acquire(directory)) {
            assertTrue(CommandLineClient.isRunning(lock.path()));
            assertTrue(UnreachableNodeDiagnosis.explain("xmpp", directory, directory.resolve(ConsoleServer.SOCKET))
                    .contains("is running, but its console is not open"));
        }
        assertFalse(CommandLineClient.isRunning(directory));
    }
}
