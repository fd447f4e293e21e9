package org.trestle.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import org.trestle.deploy.CallRecord.Kill;

/** What it meant for the guests of a call that nodes were killed, as {@code docs/measured/call.md} tells it. */
record CallReport(CallRecord record) {
    private static final int DRAWN = 3;

    /** A line for each node that was killed. */
    String table() {
        List<String> guests = record.guests();
        StringBuilder text = new StringBuilder("| killed |");
        guests.forEach(guest -> text.append(" %s: no sound or picture for | session goes on after |".formatted(guest)));
        text.append("\n|---|").append("---|---|".repeat(guests.size())).append('\n');
        for (Kill kill : record.kills()) {
            text.append("| ").append(kill.node()).append(" |");
            for (String guest : guests) {
                long resumed = record.resumed(kill, guest);
                text.append(" %d ms | %s |".formatted(record.gap(kill, guest), resumed < 0 ? "" : resumed + " ms"));
            }
            text.append('\n');
        }
        return text.toString();
    }

    void write(Path directory) throws IOException {
        List<Kill> kills = record.kills();
        Files.writeString(
                directory.resolve("call.svg"),
                new CallTimeline(record)
                        .draw(kills.subList(0, Math.min(DRAWN, kills.size())))
                        .svg());
        Files.writeString(directory.resolve("call.md"), page());
    }

    private String page() {
        List<Long> gaps = record.kills().stream()
                .flatMap(kill -> record.guests().stream().map(guest -> record.gap(kill, guest)))
                .sorted()
                .toList();
        return """
                # A call while nodes die

                ![Sound and picture of two guests while each node is killed](call.svg)

                `CallsIT`, %s, Java %s, %d processors, which do everything: three nodes with their usual timing, a call bridge, and Chromium with both guests, whose sound and
                picture (160×120, 10 a second) go through relays only. Each node is killed with SIGKILL in turn, and started again before the next one. The browsers
                count the bytes that reach them ten times a second: a bar each, twice the usual at most. The table has the longest time without more sound, or without more
                picture. An empty place: the guest was with another node.

                %s
                Half of the time it was at most %d ms, and %d ms at worst. %d times somebody had to log in anew; nobody saw the other leave.

                Repeat: `mvn -pl deploy verify -Dit.test=CallsIT -Dtrestle.kills=%d -Dtrestle.measured=../docs/measured`
                """.formatted(
                        LocalDate.now(ZoneOffset.UTC),
                        System.getProperty("java.version"),
                        Runtime.getRuntime().availableProcessors(),
                        table(),
                        gaps.get((gaps.size() - 1) / 2),
                        gaps.get(gaps.size() - 1),
                        record.guests().stream()
                                .mapToLong(guest -> record.count(guest, "new"))
                                .sum(),
                        record.kills().size());
    }
}
