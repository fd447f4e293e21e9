package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.upgrade.ReleasedBuild;

/** Checks the Debian package with lintian. {@code src/package/lintian-overrides} has the accepted findings, with their reasons. */
@Tag("system")
final class LintianIT {
    @Test
    void thePackageHasNoErrors() throws Exception {
        Programs.need("lintian");
        Path debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));

        Shell.Result result = Shell.tryRun("lintian", "--allow-root", "--fail-on", "error", debian.toString());

        assertEquals(0, result.exit(), result.text());
    }
}
