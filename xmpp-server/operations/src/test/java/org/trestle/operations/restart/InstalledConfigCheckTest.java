package org.trestle.operations.restart;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.ConsoleException;

/** A script stands for the installed launcher. */
final class InstalledConfigCheckTest {
    @TempDir
    Path home;

    private void check(String launcher) throws IOException, ConsoleException {
        Path file = Files.writeString(
                Files.createDirectory(home.resolve("bin")).resolve("trestle"), "#!/bin/sh\n" + launcher + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        new InstalledConfigCheck(
                        home.toString(),
                        new Programs.Arguments(Path.of("/etc/kim's.conf"), Path.of("/srv/a b")),
                        Map.of("SITE", "it's $HOME", "TRESTLE_JAVA_OPTS", "-Xms8g", "no.name", ""))
                .require();
    }

    @Test
    void theCheckHasTheArgumentsAndVariablesOfTheNodeButNotItsHeap() throws Exception {
        check("printf '%s|' \"$@\" \"$SITE\" \"$TRESTLE_JAVA_OPTS\" >\"$0.called\"");
        assertEquals(
                "config|check|--json|--config|/etc/kim's.conf|--node|/srv/a b|it's $HOME||",
                Files.readString(home.resolve("bin/trestle.called")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            echo noise >&2; echo '{"error":"no option levl"}'; exit 1 | fails: no option levl
            echo no Java was found >&2; exit 1                        | fails: no Java was found
            """)
    void aFailureIsARefusal(String launcher, String reason) {
        String message =
                assertThrows(ConsoleException.class, () -> check(launcher)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void aCheckWithoutAnInstallationIsARefusal() {
        assertNotChecked(new InstalledConfigCheck(null, new Programs.Arguments(home, null), Map.of())::require);
    }

    private static void assertNotChecked(Executable check) {
        String message = assertThrows(ConsoleException.class, check).getMessage();
        assertTrue(message.contains("could not be checked") && message.endsWith("add --force"), message);
    }
}
