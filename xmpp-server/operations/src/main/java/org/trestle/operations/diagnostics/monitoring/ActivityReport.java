package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor.NodeLoad;
import org.trestle.operations.diagnostics.monitoring.CallBridgeNodeLocator.Location;
import org.trestle.operations.sessions.UserLog;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** Formats load, activity and log lines as text and JSON. */
final class ActivityReport {
    private static final OutputFields<NodeLoad> NODE =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, NodeLoad::node)
                    .with("answers", OutputSchema.FLAG, NodeLoad::answers)
                    .optional("at", OutputSchema.TEXT, of(LoadSnapshot::at))
                    .optional("people", OutputSchema.NUMBER, of(LoadSnapshot::sessions))
                    .optional("guests", OutputSchema.NUMBER, of(LoadSnapshot::guests))
                    .optional("relaysUdp", OutputSchema.NUMBER, of(LoadSnapshot::udp))
                    .optional("relaysTcp", OutputSchema.NUMBER, of(LoadSnapshot::tcp))
                    .optional("relaysTls", OutputSchema.NUMBER, of(LoadSnapshot::tls))
                    .optional("bytesRelayed", OutputSchema.NUMBER, of(LoadSnapshot::bytes))
                    .optional("refused", OutputSchema.map(OutputSchema.NUMBER), of(LoadSnapshot::refused))
                    .optional("delayMicros", OutputSchema.NUMBER, ActivityReport::micros));

    private static final OutputFields<Location> PLACE =
            OutputFields.of(fields -> fields.with("callbridge", OutputSchema.TEXT, Location::callBridge)
                    .with("jid", OutputSchema.TEXT, Location::jid)
                    .with("nodes", OutputSchema.list(OutputSchema.TEXT), Location::nodes)
                    .optional("pool", OutputSchema.FLAG, place -> place.isPool() ? true : null));

    /**
     * The load of all nodes, and the locations of the call bridges.
     *
     * @param users the number of accounts
     */
    record Loads(List<NodeLoad> nodes, List<Location> locations, int users) {}

    static final OutputFields<Loads> LOAD = OutputFields.of(fields -> fields.with(
                    "nodes", OutputSchema.list(NODE), Loads::nodes)
            .with("callbridges", OutputSchema.list(PLACE), Loads::locations)
            .with("users", OutputSchema.NUMBER, Loads::users)
            .withText(loads -> loads.nodes().stream().map(ActivityReport::line).collect(Collectors.joining())
                    + loads.locations().stream().map(ActivityReport::line).collect(Collectors.joining())));

    static final OutputFields<ActivityRange> RATES = OutputFields.of(fields -> fields.with(
                    "secondsEach",
                    OutputSchema.NUMBER,
                    range -> range.interval().toSeconds())
            .optional(
                    "since",
                    OutputSchema.TEXT,
                    range -> range.samples().isEmpty()
                            ? null
                            : Instant.ofEpochSecond(
                                    range.samples().get(0).slot() * ActivityHistory.INTERVAL.toSeconds()))
            .with("stanzas", OutputSchema.list(OutputSchema.NUMBER), each(ActivitySample::stanzas))
            .with("logins", OutputSchema.list(OutputSchema.NUMBER), each(ActivitySample::logins))
            .with("bytesRelayed", OutputSchema.list(OutputSchema.NUMBER), each(ActivitySample::bytes))
            .with("refusals", OutputSchema.list(OutputSchema.NUMBER), each(ActivitySample::refusals))
            .withText(ActivityReport::sums));

    private static final OutputFields<RecentLogLine> LINE =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, RecentLogLine::at)
                    .with("node", OutputSchema.TEXT, RecentLogLine::node)
                    .with("level", OutputSchema.TEXT, RecentLogLine::level)
                    .with("source", OutputSchema.TEXT, RecentLogLine::source)
                    .with("message", OutputSchema.TEXT, RecentLogLine::message));

    /**
     * @param user null for the ordinary log
     * @param hasMore whether earlier lines were left out
     * @param isPartlyExpired whether the period begins before the oldest events that the nodes keep
     */
    record Log(
            List<RecentLogLine> lines,
            @Nullable Jid user,
            List<String> unresponsive,
            boolean hasMore,
            boolean isPartlyExpired) {
        private String text() {
            StringBuilder text = new StringBuilder();
            for (RecentLogLine line : lines) {
                text.append(line.at() + "  " + line.node() + "  " + (user == null ? line.level() + "  " : "")
                        + line.source() + "  " + TerminalEscaper.of(line.message()) + "\n");
            }
            if (lines.isEmpty() && unresponsive.isEmpty()) {
                text.append(
                        user == null
                                ? "nothing was logged since the nodes started\n"
                                : "no events of " + user + " were found\n");
            }
            if (hasMore) {
                text.append("for earlier events, add --until " + lines.getLast().at() + "\n");
            }
            if (isPartlyExpired) {
                text.append("the nodes have deleted the events that are older than " + UserLog.RETENTION.toDays()
                        + " days\n");
            }
            unresponsive.forEach(node -> text.append(node + " did not answer, so its events are missing\n"));
            return text.toString();
        }
    }

    static final OutputFields<Log> LOG =
            OutputFields.of(fields -> fields.with("lines", OutputSchema.list(LINE), Log::lines)
                    .optional("more", OutputSchema.FLAG, log -> log.hasMore ? true : null)
                    .optional("expired", OutputSchema.FLAG, log -> log.isPartlyExpired ? true : null)
                    .optional(
                            "unresponsive",
                            OutputSchema.list(OutputSchema.TEXT),
                            log -> log.unresponsive.isEmpty() ? null : log.unresponsive)
                    .withText(Log::text));

    private ActivityReport() {}

    private static <V> OutputFields.Getter<NodeLoad, V> of(Function<LoadSnapshot, V> part) {
        return node -> {
            @Nullable LoadSnapshot load = node.load();
            return load == null ? null : part.apply(load);
        };
    }

    private static OutputFields.Getter<ActivityRange, Collection<? extends Number>> each(
            ToLongFunction<ActivitySample> part) {
        return range -> range.samples().stream().mapToLong(part).boxed().toList();
    }

    private static String roundTrip(NodeLoad node) {
        Long micros = micros(node);
        return micros == null ? "" : String.format(Locale.ROOT, "; round trip %.1f ms", micros / 1000.0);
    }

    private static @Nullable Long micros(NodeLoad node) {
        Duration delay = node.delay();
        return delay == null ? null : delay.toNanos() / 1000;
    }

    private static String line(NodeLoad node) {
        LoadSnapshot load = node.load();
        if (load == null) {
            return node.node() + "  does not answer\n";
        }
        return node.node() + "  " + load.sessions() + " sessions"
                + (load.guests() == 0 ? "" : ", " + load.guests() + " of them guests") + "; TURN allocations: "
                + load.udp() + " by UDP, " + load.tcp() + " by TCP, " + load.tls() + " by TLS; " + load.bytes()
                + " bytes relayed" + roundTrip(node)
                + (node.answers()
                        ? ""
                        : " (as of " + load.at().truncatedTo(ChronoUnit.SECONDS) + "; it does not answer)")
                + "\n";
    }

    private static String line(Location place) {
        List<String> nodes = place.nodes();
        String where = nodes.isEmpty() ? "not connected" : "on " + nodes.get(0);
        return place.jid() + "  " + where
                + (nodes.size() < 2 ? "" : ", standby on " + String.join(", ", nodes.subList(1, nodes.size()))) + "\n";
    }

    private static String sums(ActivityRange range) {
        List<ActivitySample> samples = range.samples();
        ActivitySample all = samples.stream().reduce(new ActivitySample(0, 0, 0, 0, 0), ActivitySample::plus);
        return "In the last " + DurationText.format(range.interval().multipliedBy(samples.size())) + ": "
                + all.stanzas()
                + " stanzas, " + all.logins() + " logins, " + all.bytes() + " bytes relayed, " + all.refusals()
                + " refusals\n";
    }
}
