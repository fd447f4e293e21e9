package org.trestle.xmpp.route.bus;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import org.trestle.protocol.stanza.StanzaError;

/** The counters of the router. All are created in advance, so that counting allocates nothing. */
public final class RouteMeters {
    private final Map<RouteOutcome, Counter> outcomes = new EnumMap<>(RouteOutcome.class);
    private final Map<StanzaDropReason, Counter> drops = new EnumMap<>(StanzaDropReason.class);
    private final Map<StanzaError.Condition, Counter> bounces = new EnumMap<>(StanzaError.Condition.class);
    private final Counter untracked;
    private final Counter announced;
    private final Counter componentUnavailable;

    public RouteMeters(MeterRegistry registry) {
        for (RouteOutcome outcome : RouteOutcome.values()) {
            outcomes.put(outcome, registry.counter("xmpp.route", "outcome", tag(outcome)));
        }
        for (StanzaDropReason drop : StanzaDropReason.values()) {
            drops.put(drop, registry.counter("xmpp.route.dropped", "why", tag(drop)));
        }
        for (StanzaError.Condition condition : StanzaError.Condition.values()) {
            bounces.put(condition, registry.counter("xmpp.route.bounced", "condition", condition.elementName()));
        }
        untracked = registry.counter("xmpp.presence.untracked");
        componentUnavailable = registry.counter("xmpp.route.component-away");
        announced = registry.counter("xmpp.presence.announced");
    }

    private static String tag(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public void count(RouteOutcome outcome) {
        counter(outcomes, outcome).increment();
    }

    public void dropped(StanzaDropReason reason) {
        count(RouteOutcome.DROPPED);
        counter(drops, reason).increment();
    }

    public void bounced(StanzaError.Condition condition) {
        count(RouteOutcome.BOUNCED);
        counter(bounces, condition).increment();
    }

    /**
     * Counts an available presence that was delivered, but not recorded in the {@code DeliveredPresenceIndex} because
     * that index was full.
     */
    public void untracked() {
        untracked.increment();
    }

    /** Counts stanzas that were bounced because a disconnected component did not reconnect in time. */
    public void componentUnavailable(int count) {
        componentUnavailable.increment(count);
    }

    /** Counts unavailable presence that the server sent on behalf of an ended session. */
    public void announced() {
        announced.increment();
    }

    private static <K extends Enum<K>> Counter counter(Map<K, Counter> counters, K key) {
        Counter counter = counters.get(key);
        if (counter == null) {
            throw new IllegalStateException("no counter for " + key);
        }
        return counter;
    }
}
