package org.trestle.node.diagnostics.monitoring;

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
import org.trestle.node.console.DurationText;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.diagnostics.monitoring.ActivityMonitor.NodeLoad;
import org.trestle.node.diagnostics.monitoring.BridgeLocations.Location;
import org.trestle.turn.journal.TerminalEscaper;

/** Formats load, activity and log lines as text and JSON. */
final class ActivityReport {
    private static final Fields<NodeLoad> NODE = Fields.<NodeLoad>of()
            .with("node", Schema.TEXT, NodeLoad::node)
            .with("answers", Schema.FLAG, NodeLoad::answers)
            .optional("at", Schema.TEXT, of(LoadSnapshot::at))
            .optional("people", Schema.NUMBER, of(LoadSnapshot::sessions))
            .optional("guests", Schema.NUMBER, of(LoadSnapshot::guests))
            .optional("relaysUdp", Schema.NUMBER, of(LoadSnapshot::udp))
            .optional("relaysTcp", Schema.NUMBER, of(LoadSnapshot::tcp))
            .optional("relaysTls", Schema.NUMBER, of(LoadSnapshot::tls))
            .optional("bytesRelayed", Schema.NUMBER, of(LoadSnapshot::bytes))
            .optional("refused", Schema.map(Schema.NUMBER), of(LoadSnapshot::refused))
            .optional("delayMicros", Schema.NUMBER, ActivityReport::micros);

    private static final Fields<Location> PLACE = Fields.<Location>of()
            .with("callbridge", Schema.TEXT, Location::callBridge)
            .with("jid", Schema.TEXT, Location::jid)
            .with("nodes", Schema.list(Schema.TEXT), Location::nodes);

    /**
     * The load of all nodes, and the locations of the call bridges.
     *
     * @param users the number of accounts
     */
    record Loads(List<NodeLoad> nodes, List<Location> locations, int users) {}

    static final Fields<Loads> LOAD = Fields.<Loads>of()
            .with("nodes", Schema.list(NODE), Loads::nodes)
            .with("callbridges", Schema.list(PLACE), Loads::locations)
            .with("users", Schema.NUMBER, Loads::users)
            .withText(loads -> loads.nodes().stream().map(ActivityReport::line).collect(Collectors.joining())
                    + loads.locations().stream().map(ActivityReport::line).collect(Collectors.joining()));

    static final Fields<ActivityRange> RATES = Fields.<ActivityRange>of()
            .with("secondsEach", Schema.NUMBER, range -> range.interval().toSeconds())
            .optional(
                    "since",
                    Schema.TEXT,
                    range -> range.samples().isEmpty()
                            ? null
                            : Instant.ofEpochSecond(
                                    range.samples().get(0).slot() * ActivityHistory.INTERVAL.toSeconds()))
            .with("stanzas", Schema.list(Schema.NUMBER), each(ActivitySample::stanzas))
            .with("logins", Schema.list(Schema.NUMBER), each(ActivitySample::logins))
            .with("bytesRelayed", Schema.list(Schema.NUMBER), each(ActivitySample::bytes))
            .with("refusals", Schema.list(Schema.NUMBER), each(ActivitySample::refusals))
            .withText(ActivityReport::sums);

    private static final Fields<RecentLogLine> LINE = Fields.<RecentLogLine>of()
            .with("at", Schema.TEXT, RecentLogLine::at)
            .with("node", Schema.TEXT, RecentLogLine::node)
            .with("level", Schema.TEXT, RecentLogLine::level)
            .with("source", Schema.TEXT, RecentLogLine::source)
            .with("message", Schema.TEXT, RecentLogLine::message);

    static final Fields<List<RecentLogLine>> LOG = Fields.lines(
            "lines",
            LINE,
            line -> line.at() + "  " + line.node() + "  " + line.level() + "  " + line.source() + "  "
                    + TerminalEscaper.of(line.message()),
            "nothing was logged since the nodes started");

    private ActivityReport() {}

    private static <V> Fields.Getter<NodeLoad, V> of(Function<LoadSnapshot, V> part) {
        return node -> {
            @Nullable LoadSnapshot load = node.load();
            return load == null ? null : part.apply(load);
        };
    }

    private static Fields.Getter<ActivityRange, Collection<? extends Number>> each(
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
