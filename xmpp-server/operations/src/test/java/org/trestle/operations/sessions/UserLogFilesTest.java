package org.trestle.operations.sessions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UserLogFilesTest {
    private static final Instant START = Instant.parse("2026-11-21T15:30:00Z");
    private static final int HOUR_BYTES = 1000;
    private static final String ALICE = "alice@example.com";

    @TempDir
    Path directory;

    private void write(Instant at, String user, boolean isAnonymous, int count) throws IOException {
        try (UserLogFiles files = new UserLogFiles(directory, HOUR_BYTES)) {
            for (int i = 0; i < count; i++) {
                files.append(new UserLogFiles.Line(at, user, "login", "number " + i), isAnonymous);
            }
            files.prune(at);
        }
    }

    private List<String> search(Instant since, Instant until) throws IOException {
        return new UserLogFiles(directory, HOUR_BYTES)
                .search(ALICE, since, until, 100, () -> true).stream()
                        .map(UserLogFiles.Line::text)
                        .toList();
    }

    @Test
    void aLastingFloodLeavesTwoDaysAndStaysBounded() throws IOException {
        write(START, ALICE, false, 2);
        for (int hour = 1; hour <= 60; hour++) {
            write(START.plus(Duration.ofHours(hour)), "eve@example.com", false, 100);
            if (hour == 40) {
                assertEquals(List.of("number 1", "number 0"), search(Instant.MIN, START));
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertTrue(files.mapToLong(file -> file.toFile().length()).sum() <= 50 * HOUR_BYTES);
        }
        assertLinesMatch(List.of(".* is full .*"), search(START.plus(Duration.ofHours(60)), Instant.MAX));
    }

    @Test
    void guestsLeaveRoomForUsers() throws IOException {
        write(START, "guest@example.com", true, 100);
        write(START, ALICE, false, 1);
        assertLinesMatch(List.of("number 0", ".* omits guests .*"), search(Instant.MIN, Instant.MAX));
    }

    @Test
    void aLineThatACrashHasCutHidesNoOther() throws IOException {
        write(START, ALICE, false, 1);
        Files.write(
                directory.resolve("2026-11-21T15.log"), new byte[] {'\n', '2', (byte) 0xC3}, StandardOpenOption.APPEND);
        write(START, ALICE, false, 1);
        write(START, ALICE + "munity", false, 1);
        assertEquals(List.of("number 0", "number 0"), search(Instant.MIN, Instant.MAX));
    }

    @Test
    void eventsExpire() throws IOException {
        write(START, ALICE, false, 1);
        write(START.plus(Duration.ofDays(6)), "bob@example.com", false, 1);
        assertEquals(1, search(Instant.MIN, Instant.MAX).size());
        write(START.plus(UserLogFiles.RETENTION), "bob@example.com", false, 1);
        assertEquals(List.of(), search(Instant.MIN, Instant.MAX));
    }
}
