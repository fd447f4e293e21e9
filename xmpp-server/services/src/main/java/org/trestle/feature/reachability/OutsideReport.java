package org.trestle.feature.reachability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The results of one run of the outside probe or of the browser's relay check.
 *
 * @param from the reporter's address as the cluster sees it; empty if it is unknown
 * @param finished the end of the run, by the reporter's clock
 * @param duration how long the run took
 */
public record OutsideReport(String from, Instant finished, Duration duration, List<OutsideCheck> checks) {
    private static final String PREFIX = "report-";

    public OutsideReport {
        if (!from.isEmpty() && NetUtil.createByteArrayFromIpAddressString(from) == null) {
            throw new IllegalArgumentException("the reporter's address is not an IP address");
        }
        checks = List.copyOf(checks);
    }

    public CheckOutcome outcome() {
        return CheckOutcome.worst(checks.stream().map(OutsideCheck::outcome));
    }

    /**
     * Returns a copy of this report with {@code address} as the reporter's address, or this report if it already has
     * one.
     */
    public OutsideReport orFrom(InetAddress address) {
        return from.isEmpty() ? new OutsideReport(NetUtil.toAddressString(address), finished, duration, checks) : this;
    }

    public String encode() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(from, Long.toString(finished.toEpochMilli()), Long.toString(duration.toMillis())));
        checks.forEach(check -> rows.add(check.row()));
        return CopyPasteTokenCodec.encode(PREFIX, rows);
    }

    public static OutsideReport decode(String text) throws ConsoleException {
        return CopyPasteTokenCodec.decode(
                PREFIX,
                text,
                "probe report",
                rows -> new OutsideReport(
                        rows.get(0).get(0),
                        Instant.ofEpochMilli(Long.parseLong(rows.get(0).get(1))),
                        Duration.ofMillis(Integer.parseInt(rows.get(0).get(2))),
                        rows.stream()
                                .skip(1)
                                .flatMap(row -> OutsideCheck.of(row).stream())
                                .toList()));
    }
}
