package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.relay.TurnOptions;

final class ReloadHandlerTest {
    private static final String STARTED = "trestle.turn { drain = 60 s, dtls = true, quotas.bytes = 1 MiB }\n";

    private final List<Integer> appliedUsers = new ArrayList<>();
    private Path file;
    private ReloadHandler handler;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        file = Files.writeString(directory.resolve("turn.conf"), STARTED);
        restart();
    }

    private void restart() throws Exception {
        handler = new ReloadHandler(
                ReloadHandler.Program.RELAY,
                file,
                ConfigFile.read(file),
                name -> !name.equals("trestle.turn.users"),
                options -> appliedUsers.add(TurnOptions.read(options).users().size()));
    }

    private void reload(String text) throws Exception {
        Files.writeString(file, text);
        handler.reload();
    }

    private List<String> doctor() {
        return ReloadStateFile.findingsOf(Stream.of(file)).stream()
                .map(DiagnosticFinding::description)
                .toList();
    }

    @Test
    void neitherAnAppliedOptionNorAnotherSpellingNeedsARestart() throws Exception {
        reload("trestle.turn { drain = 1 min, dtls = YES, quotas.bytes = 1048576, port = 3478, users = [\"a:b\"] }");

        assertEquals(List.of(1), appliedUsers);
        assertEquals(ReloadHandler.State.UP_TO_DATE, handler.state());
        assertEquals(List.of(), doctor());
    }

    @Test
    void addedAndRemovedOptionsAreReportedUntilTheRestart() throws Exception {
        for (int i = 0; i < 2; i++) {
            reload("trestle.turn { quotas.bytes = 1 MiB, keys = [\"a-key-that-is-secret\"] }");
            assertEquals(
                    List.of("trestle.turn.drain", "trestle.turn.keys"),
                    handler.state().pending());
        }
        assertEquals(List.of(handler.warning()), doctor());
        assertFalse(handler.warning().contains("secret"), handler.warning());

        restart();
        assertEquals(List.of(), doctor());
    }

    @Test
    void anUndoneChangeIsNoLongerReported() throws Exception {
        reload(STARTED + "trestle.turn.port = 3479");
        assertEquals(1, doctor().size());

        reload(STARTED);
        assertEquals(List.of(), doctor());
    }

    @Test
    void anInvalidFileAppliesNothingAndIsReported() throws Exception {
        for (String mistake : List.of("trestle.turn.port = none", "trestle.rates.log-warnings = 0", "trestle {")) {
            reload(STARTED + "trestle.turn.users = [\"a:b\"]\n" + mistake);

            assertEquals(List.of(), appliedUsers);
            assertTrue(doctor().get(0).startsWith("the reload has failed"), doctor()::toString);
        }
    }

    @Test
    void theStateOfAnEndedProcessIsIgnored() throws Exception {
        Files.writeString(file.resolveSibling("turn.conf.reload"), Integer.MAX_VALUE + "\npending\nrestart\n");

        assertEquals(List.of(), doctor());
    }
}
