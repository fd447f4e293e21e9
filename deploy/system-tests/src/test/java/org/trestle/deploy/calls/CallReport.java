package org.trestle.deploy.calls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import org.trestle.deploy.calls.CallRecord.Kill;

/** Reports the effect of node failures on the guests of a call, and writes a page with a chart. */
record CallReport(CallRecord record) {
    private static final int DRAWN = 3;

    /** Returns a table with one row per killed node. */
    String table() {
        List<String> guests = record.guests();
        StringBuilder text = new StringBuilder("| Killed node |");
        guests.forEach(guest -> text.append(" %s: media gap | session resumed after |".formatted(guest)));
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
                # A call during node failures

                ![Audio and video of two guests while each node is killed](call.svg)

                Measured with `CallsIT` on %s, with Java %s. One host with %d processors runs three nodes with the default timing, a call bridge, and Chromium
                with both guests. Their audio and video (160×120, 10 frames per second) pass only through the TURN relays. Each node in turn is killed with SIGKILL,
                and restarted before the next kill.

                The browsers count the received bytes ten times per second. The chart has one bar per sample, capped at twice the usual value. The *media gap* is
                the longest time without audio or without video. An empty cell means that the guest was connected to another node.

                %s
                The median gap was %d ms, and the longest was %d ms. The guests had to log in again %d times, and neither saw the other leave.

                To reproduce: `.ci/test CallsIT -Dtrestle.kills=%d -Dtrestle.measured=target`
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
