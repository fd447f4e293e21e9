package org.trestle.feature.connector;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolReport;

/** Publishes the calls, participants and state of each instance of the pools. Every node reports the whole cluster. */
final class PoolMetrics implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final Pools pools;
    private final MultiGauge calls;
    private final MultiGauge participants;
    private final MultiGauge states;
    private volatile boolean closed;

    PoolMetrics(Pools pools, MeterRegistry registry) {
        this.pools = pools;
        calls = MultiGauge.builder("xmpp.pool.calls").register(registry);
        participants = MultiGauge.builder("xmpp.pool.participants").register(registry);
        states = MultiGauge.builder("xmpp.pool.state").register(registry);
        pools.timers().after(INTERVAL, this::update);
    }

    private void update() {
        if (closed) {
            return;
        }
        pools.timers().after(INTERVAL, this::update);
        Map<Tags, PoolReport> instances = new LinkedHashMap<>();
        pools.leases().all().keySet().stream()
                .filter(LeaseAddress::isInPool)
                .map(LeaseAddress::jidOf)
                .distinct()
                .filter(pools::isPool)
                // Prometheus gives every target a label "instance" of its own.
                .forEach(domain -> PoolReport.of(pools, domain)
                        .forEach(each -> instances.put(Tags.of("bridge", domain, "connector", each.name()), each)));
        List<MultiGauge.Row<?>> callRows = new ArrayList<>();
        List<MultiGauge.Row<?>> participantRows = new ArrayList<>();
        List<MultiGauge.Row<?>> stateRows = new ArrayList<>();
        instances.forEach((tags, report) -> {
            callRows.add(MultiGauge.Row.of(tags, report.calls()));
            participantRows.add(MultiGauge.Row.of(tags, report.participants()));
            for (PoolReport.State state : PoolReport.State.values()) {
                stateRows.add(MultiGauge.Row.of(tags.and("state", state.label()), state == report.state() ? 1 : 0));
            }
        });
        calls.register(callRows, true);
        participants.register(participantRows, true);
        states.register(stateRows, true);
    }

    @Override
    public void close() {
        closed = true;
    }
}
