package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.console.DiagnosticFinding;

final class InstallationChecksTest {
    @TempDir
    Path home;

    @Test
    void aCurrentInstallationHasNoFinding() {
        assertEquals(List.of(), InstallationChecks.findings(null, home));
    }

    @Test
    void aPendingUpdateAndAFailedPreparationAreWarnings() throws IOException {
        Files.writeString(Files.createDirectory(home.resolve("lib")).resolve("prepare.failure"), "no\nmemory\n");

        List<DiagnosticFinding> findings = InstallationChecks.findings("Java has been updated", home);

        assertEquals(2, findings.size());
        String update = findings.get(0).text();
        assertTrue(update.matches("(?s)WARNING: .*pending: Java has been updated.*\"trestle node restart\".*"), update);
        String preparation = findings.get(1).text();
        assertTrue(preparation.matches("(?s)WARNING: .*has failed: no memory.*\"trestle prepare\".*"), preparation);
    }
}
