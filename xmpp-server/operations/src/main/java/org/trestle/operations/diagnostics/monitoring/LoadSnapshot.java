package org.trestle.operations.diagnostics.monitoring;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A snapshot of a node's load.
 *
 * @param sessions the number of user sessions
 * @param guests how many of those belong to guest accounts or anonymous users
 * @param udp the TURN allocations over UDP; {@code tcp} and {@code tls} count the other transports
 * @param bytes the bytes relayed since the node started
 * @param refused the TURN requests refused since the node started, by cause
 */
record LoadSnapshot(
        Instant at, long sessions, long guests, long udp, long tcp, long tls, long bytes, Map<String, Long> refused) {

    static LoadSnapshot of(MeterReader counters, Instant now) {
        return new LoadSnapshot(
                now,
                counters.sessions(),
                counters.guests(),
                counters.relayed("udp"),
                counters.relayed("tcp"),
                counters.relayed("tls") + counters.relayed("dtls"),
                counters.bytes(),
                counters.refused());
    }

    /**
     * Encodes the snapshot for an RPC reply. The first row holds the numbers, and each further row holds the count of
     * one refusal cause.
     */
    List<List<String>> rows() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(at.toString(), text(sessions), text(guests), text(udp), text(tcp), text(tls), text(bytes)));
        refused.forEach((cause, count) -> rows.add(List.of(cause, text(count))));
        return rows;
    }

    private static String text(long number) {
        return Long.toString(number);
    }

    static LoadSnapshot of(List<List<String>> rows) {
        List<String> first = rows.get(0);
        Map<String, Long> refused = new TreeMap<>();
        rows.stream().skip(1).forEach(row -> refused.put(row.get(0), Long.valueOf(row.get(1))));
        return new LoadSnapshot(
                Instant.parse(first.get(0)),
                Long.parseLong(first.get(1)),
                Long.parseLong(first.get(2)),
                Long.parseLong(first.get(3)),
                Long.parseLong(first.get(4)),
                Long.parseLong(first.get(5)),
                Long.parseLong(first.get(6)),
                refused);
    }
}
