package org.trestle.operations.diagnostics.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.process.InstalledSoftware;

/** Reports the maintenance of this node's software that is still pending. */
final class InstallationChecks {
    /** {@code trestle prepare} leaves its reason in this file of the distribution until it succeeds. */
    private static final String PREPARATION_FAILURE = "lib/prepare.failure";

    private InstallationChecks() {}

    static List<DiagnosticFinding> ofThisProcess() {
        String home = System.getProperty("trestle.home");
        return findings(InstalledSoftware.pendingUpdate(), home == null ? null : Path.of(home));
    }

    static List<DiagnosticFinding> findings(@Nullable String pendingUpdate, @Nullable Path home) {
        List<DiagnosticFinding> findings = new ArrayList<>();
        if (pendingUpdate != null) {
            findings.add(
                    warning("a restart of this node is pending: " + pendingUpdate, "run \"trestle node restart\""));
        }
        String failure = home == null ? null : preparationFailure(home);
        if (failure != null) {
            findings.add(warning(
                    "this node may start slowly, because its preparation has failed: " + failure,
                    "correct that, and run \"trestle prepare\" as the owner of " + home));
        }
        return findings;
    }

    private static @Nullable String preparationFailure(Path home) {
        try {
            return Files.readString(home.resolve(PREPARATION_FAILURE)).strip().replace('\n', ' ');
        } catch (NoSuchFileException none) {
            return null;
        } catch (IOException unreadable) {
            return "the reason cannot be read (" + unreadable + ")";
        }
    }

    private static DiagnosticFinding warning(String description, String remedy) {
        return new DiagnosticFinding(Layer.MACHINE, Set.of(), description, remedy);
    }
}
