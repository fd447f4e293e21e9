package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.shell.ConsoleException;

final class GeneratedConfigFileTest {
    @Test
    void aConcurrentCommandDoesNotUndoTheOtherOnesChange(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("connector.conf");
        ConsoleRequest request = new ConsoleRequest(List.of(), Map.of(), new RecordingTerminal(), false, null);
        GeneratedConfigFile first = GeneratedConfigFile.open(request, file);
        GeneratedConfigFile second = GeneratedConfigFile.open(request, file);
        first.write("trestle.site = east\n", Set.of());
        String written = Files.readString(file);

        ConsoleException refusal =
                assertThrows(ConsoleException.class, () -> second.write("trestle.site = west\n", Set.of()));

        assertTrue(refusal.getMessage().contains("repeat the command"), refusal.getMessage());
        assertEquals(written, Files.readString(file));
        GeneratedConfigFile.open(request, file).write("trestle.site = west\n", Set.of());
        assertTrue(Files.readString(file).contains("west"));
    }
}
