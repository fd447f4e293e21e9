package org.trestle.deploy.bench.published;

import static org.trestle.deploy.bench.published.PublishedWorkload.BRIDGE;
import static org.trestle.deploy.bench.published.PublishedWorkload.CHAT;
import static org.trestle.deploy.bench.published.PublishedWorkload.FAILOVER;
import static org.trestle.deploy.bench.published.PublishedWorkload.MEETINGS;
import static org.trestle.deploy.bench.published.PublishedWorkload.NEIGHBOR;
import static org.trestle.deploy.bench.published.PublishedWorkload.OFFICE;
import static org.trestle.deploy.bench.published.PublishedWorkload.REGRESSIONS;
import static org.trestle.deploy.bench.published.PublishedWorkload.RELAY;
import static org.trestle.deploy.bench.published.PublishedWorkload.STRESS;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.stream.DoubleStream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdCluster;
import org.trestle.deploy.bench.stress.NeighborWorkload;

/** The performance targets that the profile shows as met, missed or not measured. */
enum PublishedTarget {
    MEETINGS_SATURATED(
            "Meetings at saturation, CPU per stanza",
            MEETINGS,
            ResultUnits.SATURATED,
            0.25,
            Reference.BEST_PEER,
            "saturation"),
    CHAT_SATURATED(
            "Chat at saturation, CPU per message", CHAT, ResultUnits.SATURATED, 0.2, Reference.BEST_PEER, "saturation"),
    WAKE_UPS(
            "Meetings at 300 stanzas/s, per stanza",
            MEETINGS,
            ResultUnits.WAKE_UPS,
            12,
            Reference.WAKE_UPS,
            "light-load"),
    LIGHT_CPU(
            "Meetings at 300 stanzas/s, CPU per stanza",
            MEETINGS,
            ResultUnits.LIGHT_CPU,
            0.7,
            Reference.BEST_PEER,
            "light-load"),
    LIGHT_DELAY(
            "Meetings at 300 stanzas/s, p99 delay",
            MEETINGS,
            ResultUnits.LIGHT_DELAY,
            1,
            Reference.PEER_CLUSTER,
            "light-load"),
    REFUSED("First two minutes after a start", MEETINGS, ResultUnits.REFUSED, 0, Reference.REFUSALS, "warm-up"),
    SECOND_MINUTE(
            "Second minute after a start, CPU per stanza",
            MEETINGS,
            ResultUnits.SECOND_MINUTE,
            1.25,
            Reference.STEADY_COST,
            "warm-up"),
    MORE_ROOMS(
            "Ten times the rooms, CPU per stanza", MEETINGS, ResultUnits.GROWTH, 1.3, Reference.STEADY_COST, "growth"),
    MORE_CLIENTS(
            "Ten times the clients, CPU per message", CHAT, ResultUnits.GROWTH, 1.3, Reference.STEADY_COST, "growth"),
    ROOM_CREATION("Creating a room, CPU time", MEETINGS, ResultUnits.ROOM_CREATION, 3, Reference.JOIN, "growth"),
    STORM("Reconnect storm, time", FAILOVER, ResultUnits.STORM, 0.7, Reference.PEER_CLUSTER, "reconnect-storms"),
    WARM_STORM(
            "Storm on warm nodes, time",
            FAILOVER,
            ResultUnits.WARM_STORM,
            1,
            Reference.PEER_CLUSTER,
            "reconnect-storms"),
    STORM_PROBE(
            "Storm on warm nodes, p99 of a bridge's request",
            FAILOVER,
            ResultUnits.BRIDGE_PROBE,
            1000,
            Reference.MILLIS,
            "reconnect-storms"),
    BRIDGE_MESSAGE(
            "Call bridge, CPU per message",
            BRIDGE,
            ResultUnits.BRIDGE_MESSAGE,
            0.2,
            Reference.BEST_PEER,
            "call-bridges"),
    BRIDGE_REQUEST(
            "Call bridge, CPU per IQ round trip",
            BRIDGE,
            ResultUnits.BRIDGE_REQUEST,
            0.2,
            Reference.BEST_PEER,
            "call-bridges"),
    ARRIVAL("An office arrives, CPU per user", OFFICE, ResultUnits.ARRIVAL, 0.2, Reference.BEST_PEER, "presence"),
    MEMORY("Meetings, memory under load", MEETINGS, ResultUnits.MEMORY, 1, Reference.PEER_CLUSTER, "memory"),
    DISK_WRITES(
            "Disk writes per archived room message and node",
            MEETINGS,
            ResultUnits.WRITTEN_BYTES,
            1000,
            Reference.BYTES,
            "disk-writes"),
    PAIRED(
            "Chat, rooms and bridges, CPU per stanza of the worst load",
            PublishedWorkload.PAIRED,
            ResultUnits.RELATIVE_CPU,
            1.05,
            Reference.PAIRED_BASELINE,
            "the-previous-release"),
    LARGE_ROOM(
            "Large room, CPU per delivery",
            REGRESSIONS,
            ResultUnits.LARGE_ROOM,
            1,
            Reference.BASELINE,
            "the-previous-release"),
    TURN("TURN, CPU per packet", RELAY, ResultUnits.RELAY, 1, Reference.BASELINE, "the-previous-release"),
    EDGE("Edge, CPU per message", REGRESSIONS, ResultUnits.EDGE, 1, Reference.BASELINE, "the-previous-release"),
    FAILOVER_TIME("Failover time", REGRESSIONS, ResultUnits.STORM, 1, Reference.BASELINE, "the-previous-release"),
    SLOW_FLUSHES(
            "Flushes of 10 ms, added to the median delay",
            STRESS,
            ResultUnits.SLOW_FLUSHES,
            2.5,
            Reference.FLUSH,
            "slow-disks"),
    SLOWER_FLUSHES(
            "Flushes of 30 ms, added to the median delay",
            STRESS,
            ResultUnits.SLOWER_FLUSHES,
            2.5,
            Reference.FLUSH,
            "slow-disks"),
    SLOW_FOLLOWER(
            "One slow follower, added to the median delay",
            STRESS,
            ResultUnits.SLOW_FOLLOWER,
            0.1,
            Reference.FLUSH,
            "slow-disks"),
    FLUSH_INCIDENTS("Slow flushes", STRESS, ResultUnits.FLUSH_INCIDENTS, 0, Reference.INCIDENTS, "slow-disks"),
    OVERLOAD_INCIDENTS("Overload", STRESS, ResultUnits.OVERLOAD_INCIDENTS, 0, Reference.INCIDENTS, "overload"),
    QUIET_USER("Overload, p99 of a quiet user", STRESS, ResultUnits.QUIET_USER, 1000, Reference.MILLIS, "overload"),
    BRIDGE_PROBE(
            "Overload, p99 of a bridge's request",
            STRESS,
            ResultUnits.BRIDGE_PROBE,
            1000,
            Reference.MILLIS,
            "overload"),
    JOIN_PROBE("Overload, p99 of a join", STRESS, ResultUnits.JOIN_PROBE, 1000, Reference.MILLIS, "overload"),
    THROUGHPUT_LOSS("Overload, throughput", STRESS, ResultUnits.THROUGHPUT_LOSS, 20, Reference.BELOW_PEAK, "overload"),
    MISSING_ALARM("Overload, the alarm", STRESS, ResultUnits.MISSING_ALARM, 0, Reference.MISSING, "overload"),
    NEIGHBOR_INCIDENTS(
            "Busy neighbors", NEIGHBOR, NeighborWorkload.INCIDENTS, 0, Reference.INCIDENTS, "busy-neighbors"),
    NEIGHBOR_PROBE(
            "Busy neighbors, p99 of a bridge's request",
            NEIGHBOR,
            ResultUnits.BRIDGE_PROBE,
            250,
            Reference.MILLIS,
            "busy-neighbors"),
    LOOPS_INCIDENTS(
            "16 event loops after a start, whatever the delay",
            STRESS,
            ResultUnits.LOOPS_INCIDENTS,
            0,
            Reference.INCIDENTS,
            "many-cores");

    /** What a limit refers to. Trestle's result is divided by the best result of the servers that a reference names. */
    private enum Reference {
        BEST_PEER(" × the best single-node peer"),
        PEER_CLUSTER(" × the ejabberd cluster"),
        BASELINE(" × the previous release"),
        PAIRED_BASELINE(" × the previous release"),
        STEADY_COST(" × the steady cost"),
        JOIN(" × a join"),
        REFUSALS(" refused stanzas"),
        WAKE_UPS(" wake-ups"),
        FLUSH(" × the flush time"),
        INCIDENTS(" incidents"),
        MILLIS(" ms"),
        BELOW_PEAK(" % below the peak"),
        MISSING(" missing"),
        BYTES(" bytes");

        private final String suffix;

        Reference(String suffix) {
            this.suffix = suffix;
        }

        List<String> servers(Results results) {
            return switch (this) {
                case BEST_PEER -> List.of("Prosody", "ejabberd");
                case PEER_CLUSTER -> List.of(EjabberdCluster.NAME);
                case BASELINE -> List.of(results.fact(PublishedBench.BASELINE));
                default -> List.of();
            };
        }
    }

    final PublishedWorkload workload;

    /** The anchor of the section of {@code profile.md} that explains what limits this result. */
    final String section;

    private final String label;
    private final String unit;
    private final double limit;
    private final Reference reference;

    PublishedTarget(
            String label, PublishedWorkload workload, String unit, double limit, Reference reference, String section) {
        this.label = label;
        this.workload = workload;
        this.unit = unit;
        this.limit = limit;
        this.reference = reference;
        this.section = section;
    }

    /** Returns this target's row of the Markdown table. */
    String row(Results results) {
        OptionalDouble measured = measure(results);
        String start = "| " + label + " | " + results.version(PublishedPages.trestle(results)) + " | "
                + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString() + reference.suffix + " | ";
        if (measured.isEmpty()) {
            return start + " | not measured |\n";
        }
        double value = measured.getAsDouble();
        return start
                + (reference.suffix.contains("×")
                        ? Results.number(value) + " ×"
                        : String.format(Locale.ROOT, "%.0f", value))
                + " | " + (value <= limit ? "met" : "**missed**: [what limits it](#" + section + ")")
                + " |\n";
    }

    /** Returns Trestle's result in the terms of the limit. It is empty if a peer is missing, because that one might be the best. */
    private OptionalDouble measure(Results results) {
        OptionalDouble own = value(results, PublishedPages.trestle(results));
        List<OptionalDouble> others = reference.servers(results).stream()
                .map(server -> value(results, server))
                .toList();
        if (own.isEmpty() || others.contains(OptionalDouble.empty())) {
            return OptionalDouble.empty();
        }
        return OptionalDouble.of(own.getAsDouble()
                / others.stream().mapToDouble(OptionalDouble::getAsDouble).min().orElse(1));
    }

    private OptionalDouble value(Results results, String server) {
        DoubleStream values = results.rows().stream()
                .filter(row -> row.unit().equals(unit))
                .map(row -> row.median(server))
                .filter(Objects::nonNull)
                .mapToDouble(Workload.Sample::value);
        return this == PAIRED ? values.max() : values.findFirst();
    }
}
