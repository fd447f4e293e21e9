package org.trestle.deploy.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.Programs;
import org.trestle.testing.Repository;

/** Runs shellcheck on every shell script in the project. */
@Tag("system")
@Tag("selection")
final class ScriptsTest {
    @Test
    void passShellcheck() throws Exception {
        Programs.need("shellcheck");
        List<String> command = new ArrayList<>(List.of("shellcheck", "--external-sources"));
        for (Path file : Repository.files()) {
            if (isShell(file)) {
                command.add(file.toString());
            }
        }
        assertTrue(command.stream().anyMatch(name -> name.endsWith("deploy/quickstart")), command::toString);

        Process shellcheck =
                new ProcessBuilder(command).redirectErrorStream(true).start();

        String output = new String(shellcheck.getInputStream().readAllBytes(), UTF_8);
        assertEquals("", output);
        assertEquals(0, shellcheck.waitFor());
    }

    private static boolean isShell(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(32), UTF_8)
                    .lines()
                    .limit(1)
                    .anyMatch(line -> line.matches("#!.*\\b(ba)?sh"));
        }
    }
}
