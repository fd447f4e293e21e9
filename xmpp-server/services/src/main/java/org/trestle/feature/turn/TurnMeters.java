package org.trestle.feature.turn;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.runtime.relay.RelayCapacity;
import org.trestle.runtime.relay.RelayHeapLimit;
import org.trestle.turn.net.NetCounters;
import org.trestle.turn.net.NetLimits;
import org.trestle.turn.relay.DropReason;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;

/** Exposes the relay's counters as meters. The counters restart at zero when the relay restarts. */
public final class TurnMeters implements AutoCloseable {
    public static final LimitedResource TURN_CONNECTIONS = LimitedResource.count(
                    "turn-connections",
                    "TURN connections",
                    "raise trestle.turn.limits.connections and the limit of open files, or "
                            + LimitedResource.HOSTILE_PEERS)
            .setBy("trestle.turn.limits.connections");

    public static final LimitedResource TURN_ALLOCATIONS = LimitedResource.count(
                    "turn-allocations",
                    "TURN allocations",
                    "raise trestle.turn.quotas.allocations and the limit of open files, or run more relays")
            .setBy("trestle.turn.quotas.allocations");
    public static final LimitedResource TURN_FILES = LimitedResource.count(
                    "turn-files", "the open files of the TURN relay", RelayCapacity.REMEDY + ", or run more relays")
            .setBy("LimitNOFILE");

    private final TurnService turn;
    private final MeterRegistry registry;
    private final List<Meter> meters = new ArrayList<>();

    public TurnMeters(TurnService turn, MeterRegistry registry) {
        this.turn = turn;
        this.registry = registry;
        for (Transport transport : Transport.values()) {
            meters.add(Gauge.builder("turn.allocations", turn, service -> service.allocations(transport))
                    .description("Clients that have an allocation now, by their transport to the relay")
                    .tag("transport", label(transport))
                    .register(registry));
        }
        meters.add(Gauge.builder("turn.connections", turn, TurnService::connections)
                .register(registry));
        for (Count count : Count.values()) {
            if (count != Count.ALLOCATIONS_NOW) {
                count("turn." + label(count), "", "", counters -> counters.get(count));
            }
        }
        for (RelayRefusal refusal : RelayRefusal.values()) {
            count("turn.refused", "cause", label(refusal), counters -> counters.get(refusal));
        }
        for (DropReason drop : DropReason.values()) {
            count("turn.dropped", "reason", label(drop), counters -> counters.get(drop));
        }
        for (NetCounters.Count count : NetCounters.Count.values()) {
            if (count != NetCounters.Count.CONNECTIONS_NOW) {
                sockets(count);
            }
        }
        budgets();
    }

    /**
     * Registers the usage and limit metrics for the relay's connections, buffers, allocations and files. The relay keeps its
     * own counts of what it refused at these limits. Those counts are copied into the metrics whenever a usage metric
     * is read.
     */
    private void budgets() {
        RelayCapacity capacity = RelayCapacity.besideOtherServices(turn.config());
        NetLimits limits = capacity.limits();
        budget(
                TURN_CONNECTIONS,
                turn::connections,
                limits.maxConnections(),
                NetCounters.Count.REFUSED_TOTAL,
                NetCounters.Count.DISPLACED);
        budget(RelayHeapLimit.TURN_BUFFERS, turn::bufferedBytes, limits.bufferBytes(), NetCounters.Count.SHED);
        budget(
                TURN_ALLOCATIONS,
                () -> Arrays.stream(Transport.values())
                        .mapToLong(turn::allocations)
                        .sum(),
                capacity.allocations());
        budget(TURN_FILES, turn::openFiles, limits.maxFiles(), NetCounters.Count.REFUSED_FILES);
    }

    private void budget(LimitedResource resource, LongSupplier used, long limit, NetCounters.Count... refusals) {
        AtomicLong copied = new AtomicLong();
        ResourceBudget.observe(
                resource,
                () -> {
                    long total = turn.netCounters().stream()
                            .flatMapToLong(loop -> Arrays.stream(refusals).mapToLong(loop::get))
                            .sum();
                    // The difference is negative after a relay restart, which resets the relay's counters. Count that
                    // as zero.
                    long added = Math.max(0, total - copied.getAndSet(total));
                    registry.counter(ResourceBudget.REFUSED_METER, ResourceBudget.TAG, resource.id())
                            .increment((double) added);
                    return used.getAsLong();
                },
                () -> limit,
                registry);
    }

    private void count(String name, String tag, String value, ToLongFunction<RelayCounters> counter) {
        FunctionCounter.Builder<TurnService> meter = FunctionCounter.builder(
                name,
                turn,
                service -> service.counters().stream().mapToLong(counter).sum());
        meters.add((tag.isEmpty() ? meter : meter.tag(tag, value)).register(registry));
    }

    /** Registers a counter of socket-level events, such as refused connections and lost datagrams. */
    private void sockets(NetCounters.Count count) {
        meters.add(FunctionCounter.builder(
                        "turn.sockets",
                        turn,
                        service -> service.netCounters().stream()
                                .mapToLong(counters -> counters.get(count))
                                .sum())
                .tag("event", label(count))
                .register(registry));
    }

    private static String label(Enum<?> name) {
        return name.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public void close() {
        meters.forEach(registry::remove);
    }
}
