package org.trestle.feature.reachability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.feature.turn.checks.RelayPathChecks;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.ProbeLogin;

final class CopyPasteTokenCodecTest {
    private static final OutsideReport REPORT = new OutsideReport(
            "2001:db8::7",
            Instant.ofEpochMilli(1_000),
            Duration.ofSeconds(2),
            List.of(RelayPathChecks.listener("203.0.113.1", 3478, true, false)));

    private static final ProbeTargetsAndCredentials TICKET = new ProbeTargetsAndCredentials(
            "token",
            Instant.ofEpochMilli(5_000),
            List.of("bücher.example"),
            List.of(),
            InternalNetworkRanges.PRIVATE,
            List.of(new ProbeTargetsAndCredentials.NodeEndpoints("203.0.113.1", 5222, List.of(), "id", "AB:CD")),
            List.of(new ProbeTargetsAndCredentials.RelayEndpoints(
                    "203.0.113.1",
                    3478,
                    "turn.example",
                    List.of(5349, 443),
                    "1-2",
                    new ProbeLogin("user", "password"))),
            List.of(new ProbeTargetsAndCredentials.EdgeEndpoint("203.0.113.5", 443, "join.example", "EF:01")));

    @Test
    void survivesLineBreaksThatATerminalInserts() throws ConsoleException {
        assertEquals(REPORT, OutsideReport.decode(REPORT.encode().replaceAll(".{40}", "$0\r\n\u00a0 ")));
        assertEquals(TICKET, ProbeTargetsAndCredentials.decode(TICKET.encode()));
    }

    @Test
    void everyTruncationIsDetected() {
        String text = REPORT.encode();
        for (int length = 0; length < text.length(); length++) {
            String part = text.substring(0, length);
            assertThrows(ConsoleException.class, () -> OutsideReport.decode(part), part);
        }
    }

    @Test
    void arbitraryRowsAreRejectedWithAMessage() {
        Random random = new Random(28);
        List<String> cells = List.of("", "node", "relay", "-1", "99999999999999999999", "TURN_UDP", "x/y", "10.0.0.1");
        for (int i = 0; i < 2000; i++) {
            List<List<String>> rows = Stream.generate(
                            () -> Stream.generate(() -> cells.get(random.nextInt(cells.size())))
                                    .limit(random.nextInt(7))
                                    .toList())
                    .limit(random.nextInt(8))
                    .collect(Collectors.toCollection(ArrayList::new));
            rows.add(List.of("TURN_UDP", "host", "no port"));
            assertThrows(
                    ConsoleException.class, () -> OutsideReport.decode(CopyPasteTokenCodec.encode("report-", rows)));
        }
    }

    @Test
    void aCompressedFloodIsRefused() {
        String text = CopyPasteTokenCodec.encode("report-", List.of(List.of("x".repeat(1 << 20))));
        ConsoleException refused = assertThrows(ConsoleException.class, () -> OutsideReport.decode(text));
        assertEquals("the probe report is larger than 128 KiB", refused.getMessage());
    }
}
