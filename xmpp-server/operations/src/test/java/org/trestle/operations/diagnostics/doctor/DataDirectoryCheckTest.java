package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryCheckTest {
    @TempDir
    Path data;

    @BeforeEach
    void directoryOwnedByAUserOtherThanRoot() throws IOException {
        if (Files.getOwner(data).getName().equals("root")) {
            Files.setOwner(
                    data, data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void aUserWithoutAccessLearnsWhoOwnsTheDirectory() throws IOException {
        assertNull(DataDirectoryCheck.hiddenBy(data, true));
        assertEquals(Files.getOwner(data).getName(), DataDirectoryCheck.hiddenBy(data, false));
        assertEquals(List.of(), DataDirectoryCheck.findings(data));
    }

    @Test
    void filesThatTheOwnerCannotAccessAreReported() throws IOException {
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("---------"));
        assertNull(DataDirectoryCheck.hiddenBy(data, false));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void theRecoveryDirectoryOfAVolumeIsNoProblem() throws IOException {
        createReadOnlyDirectory("lost+found");
        assertEquals(List.of(), DataDirectoryCheck.findings(data));
        createReadOnlyDirectory("store");
        assertEquals(1, DataDirectoryCheck.findings(data).size());

        Path link = Files.createSymbolicLink(data.resolve("link"), data);
        assertEquals(DataDirectoryCheck.findings(data.toRealPath()), DataDirectoryCheck.findings(link));
    }

    private void createReadOnlyDirectory(String name) throws IOException {
        Files.setPosixFilePermissions(
                Files.createDirectory(data.resolve(name)), PosixFilePermissions.fromString("r-x------"));
    }
}
