package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the systemd unit does before it sends SIGTERM. Stub programs stand for nodes of this release and earlier ones. */
final class StopCommandTest {
    @TempDir
    Path bin;

    private void stub(String name, String script) throws IOException {
        Path file = Files.writeString(bin.resolve(name), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            42 | 3 | {"sessions":7,"replicating":false} | node drain --wait 60s
            42 | 3 | {"sessions":7,"allocations":0}     | sleep 12
            42 | 3 | {"sessions":0,"allocations":0}     | sleep 12, node drain --wait 60s
            42 | 1 | {"sessions":7,"replicating":false} | ''
            '' | 3 | {"sessions":7,"replicating":false} | ''
            """)
    void drainsOnlyIfThatEndsNoSession(String pid, int voters, String status, String expected) throws Exception {
        stub("xmpp", "echo '{\"voters\":" + voters + "}'");
        stub("trestle", "if [ \"$2\" = status ]; then echo '" + status + "'; else echo \"$*\"; fi");
        stub("sleep", "echo \"sleep $*\"");
        String unit = Files.readString(Path.of("src/package/systemd/trestle.service"));
        String command = unit.replace("\\\n", " ")
                .replaceFirst("(?s).*\nExecStop=-/bin/sh -c '([^']*)'\n.*", "$1")
                .replace("$$", "$")
                .replace("/usr/lib/trestle/bin", bin.toString());

        String output = Shell.tryRun(
                        "env", "MAINPID=" + pid, "PATH=" + bin + ":" + System.getenv("PATH"), "sh", "-c", command)
                .text();
        assertEquals(expected, String.join(", ", output.lines().toList()));
    }
}
