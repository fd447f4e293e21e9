package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.testing.Repository;

/** Runs the package's {@code preinst} with stand-ins for the installed node and systemd. */
@Tag("system")
final class PackageUpgradeCheckTest {
    @TempDir
    private Path programs;

    /** @param members the versions that the node reports, where "none" is a member without one; null if it does not answer */
    @ParameterizedTest
    @CsvSource({
        "1.7.0-1, 1.7.0 1.8.0 none, 13, true, false",
        "1.7.0-1, 1.7.0 1.7.0 none, 12, true, true",
        "1.7.0-1, 1.7.0 1.7.0 1.6.0, 12, true, true",
        "1.7.0-1, 1.7.0 1.7.0 1.7.0, null, true, false",
        "1.6.0-1, 1.6.0 1.6.0 1.6.0, null, true, true",
        "1.6.0-1, 1.6.0 1.6.0 none, 11, true, true",
        "1.5.0-1, 1.5.0 1.5.0 1.5.0, null, true, true",
        "0.1.0~SNAPSHOT, none none none, null, true, true",
        "1.6.0-1, 1.6.0, 12, true, false",
        "1.6.0-1, , , false, false",
        "1.6.0-1, , , true, true",
        "1.7.0-1, , , true, false"
    })
    void refusesOnlyWhileAnOlderClusterRuns(
            String installed, String members, String level, boolean isActive, boolean isRefused) throws Exception {
        Programs.need("dpkg");
        program("xmpp", members == null ? "exit 1" : "echo '" + status(members, level) + "'");
        program("systemctl", "exit " + (isActive ? 0 : 3));

        Shell.Result result = Shell.tryRun(
                "env",
                "PATH=" + programs + ":" + System.getenv("PATH"),
                "sh",
                Repository.file("deploy/src/package/control/preinst").toString(),
                "upgrade",
                installed);

        assertEquals(isRefused ? 1 : 0, result.exit(), result.text());
        assertEquals(isRefused, result.text().contains("needs feature level 13"), result.text());
        assertEquals(isRefused, result.text().contains("\"systemctl stop trestle\" on all nodes"), result.text());
    }

    private static String status(String members, String level) {
        return Arrays.stream(members.split(" "))
                .map(version -> "{\"id\":\"a1\"" + (version.equals("none") ? "}" : ",\"version\":\"" + version + "\"}"))
                .collect(Collectors.joining(
                        ",",
                        "{\"self\":\"a1\",\"peers\":[",
                        "],\"featureLevel\":" + level + ",\"supportedFeatureLevel\":13}"));
    }

    private void program(String name, String script) throws IOException {
        Path file = Files.writeString(programs.resolve(name), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
