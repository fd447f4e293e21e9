package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.base.budget.LatencyHistogram;

/**
 * Counts this node's share of the traffic of one component. Connections and queues keep a reference to it, so that counting a
 * stanza needs no lookup, allocation or lock. Thread-safe.
 */
public final class ComponentTraffic {
    public static final String STANZAS_METER = "xmpp.component.stanzas";
    public static final String RETURNED_METER = "xmpp.component.returned";
    public static final String IQ_DURATION_METER = "xmpp.component.iq.duration";
    public static final String IQS_UNANSWERED_METER = "xmpp.component.iq.unanswered";

    private static final String TO_BRIDGE = "to-bridge";
    private static final String FROM_BRIDGE = "from-bridge";

    private final MeterRegistry registry;
    private final Tags tags;
    private final Counter toBridge;
    private final Counter fromBridge;
    private final Counter unanswered;
    private final Timer durations;
    private final Map<String, Counter> returnedToSenders = new ConcurrentHashMap<>();
    private final Map<String, Counter> returnedToBridge = new ConcurrentHashMap<>();
    private final RecentResponseTimes recent = new RecentResponseTimes();

    /** @param usualCauses these causes get their counters at once, because a rate misses the first value of a new one */
    public ComponentTraffic(String domain, List<String> usualCauses, MeterRegistry registry) {
        this.registry = registry;
        tags = Tags.of("bridge", domain);
        toBridge = registry.counter(STANZAS_METER, tags.and("direction", TO_BRIDGE));
        fromBridge = registry.counter(STANZAS_METER, tags.and("direction", FROM_BRIDGE));
        unanswered = registry.counter(IQS_UNANSWERED_METER, tags);
        durations = LatencyHistogram.timer(IQ_DURATION_METER, tags, registry);
        usualCauses.forEach(cause -> returned(false, cause));
    }

    /** Counts a stanza that has been written to a connection of the component. */
    public void onWritten() {
        toBridge.increment();
    }

    /** Counts a stanza that a connection of the component has sent. */
    public void onReceived() {
        fromBridge.increment();
    }

    /** @param cause one of a fixed set of keywords */
    public void onReturned(boolean isFromBridge, String cause) {
        returned(isFromBridge, cause).increment();
    }

    private Counter returned(boolean isFromBridge, String cause) {
        return (isFromBridge ? returnedToBridge : returnedToSenders)
                .computeIfAbsent(
                        cause,
                        first -> registry.counter(
                                RETURNED_METER,
                                tags.and("direction", isFromBridge ? FROM_BRIDGE : TO_BRIDGE, "cause", cause)));
    }

    public void onAnswered(long nanos) {
        durations.record(nanos, TimeUnit.NANOSECONDS);
        recent.onAnswered(TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    public void onUnanswered() {
        unanswered.increment();
        recent.onUnanswered();
    }

    /** Forgets the oldest minute of the recent response times. */
    public void startMinute() {
        recent.startMinute();
    }

    public TrafficSummary summary() {
        return new TrafficSummary(
                (long) toBridge.count(),
                (long) fromBridge.count(),
                countsOf(returnedToSenders),
                countsOf(returnedToBridge),
                recent.total());
    }

    private static Map<String, Long> countsOf(Map<String, Counter> counters) {
        return counters.entrySet().stream()
                .filter(each -> each.getValue().count() > 0)
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> (long) each.getValue().count()));
    }

    /** Removes the metrics of a component that no longer exists. */
    public void unregister() {
        Stream.of(
                        List.of(toBridge, fromBridge, unanswered, durations),
                        returnedToSenders.values(),
                        returnedToBridge.values())
                .flatMap(Collection::stream)
                .forEach(registry::remove);
    }
}
