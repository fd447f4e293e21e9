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
import java.util.Set;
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
                files.append(new UserLogFiles.Line(at, user, "", "login", "number " + i), isAnonymous);
            }
            files.prune(at);
        }
    }

    private List<String> search(Instant since, Instant until) throws IOException {
        return search(ALICE, since, until);
    }

    private List<String> search(String subject, Instant since, Instant until) throws IOException {
        return new UserLogFiles(directory, HOUR_BYTES)
                .search(Set.of(subject), since, until, 100, () -> true).stream()
                        .map(RepeatedLines.Summary::text)
                        .toList();
    }

    /** Writes lines of the form "SECOND CALL KIND TEXT" for Alice, where "-" stands for no call. */
    private void write(String... lines) throws IOException {
        try (UserLogFiles files = new UserLogFiles(directory, 100 * HOUR_BYTES)) {
            for (String line : lines) {
                String[] fields = line.split(" ", 4);
                Instant at = START.plusSeconds(Long.parseLong(fields[0]));
                files.append(new UserLogFiles.Line(at, ALICE, fields[1].replace("-", ""), fields[2], fields[3]), false);
            }
        }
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
            assertTrue(files.mapToLong(file -> file.toFile().length()).sum() <= 52 * HOUR_BYTES);
        }
        assertLinesMatch(List.of(".* is full .*"), search(START.plus(Duration.ofHours(60)), Instant.MAX));
        assertLinesMatch(
                List.of("this node has deleted this hour, because its user log was full .5 times since .*"),
                search(Instant.MIN, START.plus(Duration.ofHours(4))));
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
        assertEquals(List.of("number 0 (2 times since " + START + ")"), search(Instant.MIN, Instant.MAX));
    }

    @Test
    void eventsExpire() throws IOException {
        write(START, ALICE, false, 1);
        write(START.plus(Duration.ofDays(6)), "bob@example.com", false, 1);
        assertEquals(1, search(Instant.MIN, Instant.MAX).size());
        write(START.plus(UserLogFiles.RETENTION), "bob@example.com", false, 1);
        assertEquals(List.of(), search(Instant.MIN, Instant.MAX));
    }

    @Test
    void aCallHasTheEventsAndOmissionsOfItsParticipants() throws IOException {
        write(
                "0 - login logged in",
                "1 standup@cb1.example.com call joined standup",
                "2 review@cb1.example.com call joined review",
                "3 cb1.example.com omitted too many at cb1",
                "4 cb2.example.com omitted too many at cb2");
        assertEquals(
                List.of("too many at cb1", "joined standup"), search("standup@cb1.example.com", START, Instant.MAX));
        assertEquals(List.of(), search("cb1.example.com", START, Instant.MAX));
        assertEquals(5, search(START, Instant.MAX).size());
    }

    @Test
    void anOmissionIsShownForThePeriodThatItCovers() throws IOException {
        write("1790 - omitted too many");
        assertEquals(List.of("too many"), search(START.plusSeconds(2000), Instant.MAX));
        assertEquals(List.of(), search(START.plusSeconds(2400), Instant.MAX));
    }

    @Test
    void repeatedErrorsAreSummarizedUnlessAnEventOrAPauseSeparatesThem() throws IOException {
        write(
                "0 - returned a",
                "400 - returned a",
                "401 - call joined",
                "402 - returned a",
                "403 - returned b",
                "404 - returned a",
                "405 - returned b");
        assertEquals(
                List.of(
                        "b (2 times since 2026-11-21T15:36:43Z)",
                        "a (2 times since 2026-11-21T15:36:42Z)",
                        "joined",
                        "a",
                        "a"),
                search(Instant.MIN, Instant.MAX));
    }
}
