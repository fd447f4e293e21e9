package org.trestle.server;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToLongFunction;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.StreamCounters;

/** Registers the stream metrics of each port, summed over all addresses of that port. Thread-safe. */
final class StreamMeters implements AutoCloseable {
    private final MeterRegistry registry;
    private final List<Meter> meters = new CopyOnWriteArrayList<>();
    private final Map<String, List<PerPortStreamRegistry>> endpointsByPort = new ConcurrentHashMap<>();

    StreamMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    void add(String kind, String port, PerPortStreamRegistry endpoint) {
        List<PerPortStreamRegistry> all =
                endpointsByPort.computeIfAbsent(kind + port, first -> new CopyOnWriteArrayList<>());
        all.add(endpoint);
        if (all.size() > 1) {
            return;
        }
        for (ListenerConnectionLimiter.Event event : ListenerConnectionLimiter.Event.values()) {
            meter(kind, port, all, event, each -> each.arrivals().total(event));
        }
        for (StreamCounters.Event event : StreamCounters.Event.values()) {
            meter(kind, port, all, event, each -> each.counters().total(event));
        }
    }

    private void meter(
            String kind,
            String port,
            List<PerPortStreamRegistry> all,
            Enum<?> event,
            ToLongFunction<PerPortStreamRegistry> total) {
        meters.add(FunctionCounter.builder(
                        "xmpp.stream",
                        all,
                        endpoints -> endpoints.stream().mapToLong(total).sum())
                .tag("kind", kind)
                .tag("port", port)
                .tag("event", event.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .register(registry));
    }

    @Override
    public void close() {
        meters.forEach(registry::remove);
    }
}
