package org.trestle.node.watch;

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
import org.trestle.node.console.Ages;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.watch.Bridges.Place;
import org.trestle.node.watch.Watch.NodeLoad;
import org.trestle.turn.journal.Printable;

/** Formats load, activity and log lines as text and JSON. */
final class WatchReport {
    private static final Fields<NodeLoad> NODE = Fields.<NodeLoad>of()
            .with("node", Schema.TEXT, NodeLoad::node)
            .with("answers", Schema.FLAG, NodeLoad::answers)
            .optional("at", Schema.TEXT, of(Load::at))
            .optional("people", Schema.NUMBER, of(Load::people))
            .optional("guests", Schema.NUMBER, of(Load::guests))
            .optional("relaysUdp", Schema.NUMBER, of(Load::udp))
            .optional("relaysTcp", Schema.NUMBER, of(Load::tcp))
            .optional("relaysTls", Schema.NUMBER, of(Load::tls))
            .optional("bytesRelayed", Schema.NUMBER, of(Load::bytes))
            .optional("refused", Schema.map(Schema.NUMBER), of(Load::refused))
            .optional("delayMicros", Schema.NUMBER, WatchReport::micros);

    private static final Fields<Place> PLACE = Fields.<Place>of()
            .with("callbridge", Schema.TEXT, Place::callBridge)
            .with("jid", Schema.TEXT, Place::jid)
            .with("nodes", Schema.list(Schema.TEXT), Place::nodes);

    /**
     * The load of all nodes, and the locations of the call bridges.
     *
     * @param users the number of accounts
     */
    record Loads(List<NodeLoad> nodes, List<Place> places, int users) {}

    static final Fields<Loads> LOAD = Fields.<Loads>of()
            .with("nodes", Schema.list(NODE), Loads::nodes)
            .with("callbridges", Schema.list(PLACE), Loads::places)
            .with("users", Schema.NUMBER, Loads::users)
            .said(loads -> loads.nodes().stream().map(WatchReport::line).collect(Collectors.joining())
                    + loads.places().stream().map(WatchReport::line).collect(Collectors.joining()));

    static final Fields<List<Sample>> RATES = Fields.<List<Sample>>of()
            .with("secondsEach", Schema.NUMBER, samples -> Samples.EACH.toSeconds())
            .optional(
                    "since",
                    Schema.TEXT,
                    samples -> samples.isEmpty()
                            ? null
                            : Instant.ofEpochSecond(samples.get(0).slot() * Samples.EACH.toSeconds()))
            .with("stanzas", Schema.list(Schema.NUMBER), each(Sample::stanzas))
            .with("logins", Schema.list(Schema.NUMBER), each(Sample::logins))
            .with("bytesRelayed", Schema.list(Schema.NUMBER), each(Sample::bytes))
            .with("refusals", Schema.list(Schema.NUMBER), each(Sample::refusals))
            .said(WatchReport::sums);

    private static final Fields<LogLine> LINE = Fields.<LogLine>of()
            .with("at", Schema.TEXT, LogLine::at)
            .with("node", Schema.TEXT, LogLine::node)
            .with("level", Schema.TEXT, LogLine::level)
            .with("source", Schema.TEXT, LogLine::source)
            .with("message", Schema.TEXT, LogLine::message);

    static final Fields<List<LogLine>> LOG = Fields.lines(
            "lines",
            LINE,
            line -> line.at() + "  " + line.node() + "  " + line.level() + "  " + line.source() + "  "
                    + Printable.of(line.message()),
            "nothing was logged since the nodes started");

    private WatchReport() {}

    private static <V> Fields.Getter<NodeLoad, V> of(Function<Load, V> part) {
        return node -> {
            @Nullable Load load = node.load();
            return load == null ? null : part.apply(load);
        };
    }

    private static Fields.Getter<List<Sample>, Collection<? extends Number>> each(ToLongFunction<Sample> part) {
        return samples -> samples.stream().mapToLong(part).boxed().toList();
    }

    private static String away(NodeLoad node) {
        Long micros = micros(node);
        return micros == null ? "" : String.format(Locale.ROOT, "; round trip %.1f ms", micros / 1000.0);
    }

    private static @Nullable Long micros(NodeLoad node) {
        Duration delay = node.delay();
        return delay == null ? null : delay.toNanos() / 1000;
    }

    private static String line(NodeLoad node) {
        Load load = node.load();
        if (load == null) {
            return node.node() + "  does not answer\n";
        }
        return node.node() + "  " + load.people() + " sessions"
                + (load.guests() == 0 ? "" : ", " + load.guests() + " of them guests") + "; TURN allocations: "
                + load.udp() + " by UDP, " + load.tcp() + " by TCP, " + load.tls() + " by TLS; " + load.bytes()
                + " bytes relayed" + away(node)
                + (node.answers()
                        ? ""
                        : " (as of " + load.at().truncatedTo(ChronoUnit.SECONDS) + "; it does not answer)")
                + "\n";
    }

    private static String line(Place place) {
        List<String> nodes = place.nodes();
        String where = nodes.isEmpty() ? "not connected" : "on " + nodes.get(0);
        return place.jid() + "  " + where
                + (nodes.size() < 2 ? "" : ", standby on " + String.join(", ", nodes.subList(1, nodes.size()))) + "\n";
    }

    private static String sums(List<Sample> samples) {
        Sample all = samples.stream().reduce(new Sample(0, 0, 0, 0, 0), Sample::and);
        return "In the last " + Ages.words(Samples.EACH.multipliedBy(samples.size())) + ": " + all.stanzas()
                + " stanzas, " + all.logins() + " logins, " + all.bytes() + " bytes relayed, " + all.refusals()
                + " refusals\n";
    }
}
