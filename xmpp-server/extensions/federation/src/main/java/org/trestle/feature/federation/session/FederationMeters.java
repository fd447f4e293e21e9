package org.trestle.feature.federation.session;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Counts federated stanzas and connections. Thread-safe. */
public final class FederationMeters {
    /** The events that are counted. */
    public enum Event {
        STANZA_SENT,
        STANZA_RECEIVED,
        STANZA_BOUNCED,
        STANZA_REFUSED,
        DUPLICATE_DROPPED,
        CONNECTED,
        CONNECT_FAILED,
        ACCEPTED,
        AUTHENTICATION_REFUSED,
        RATE_LIMITED,
        RESUMED,
        TAKEN_OVER
    }

    private final Map<Event, Counter> counters = new EnumMap<>(Event.class);

    public FederationMeters(MeterRegistry registry) {
        for (Event event : Event.values()) {
            counters.put(
                    event,
                    registry.counter(
                            "federation.events",
                            "event",
                            event.name().toLowerCase(Locale.ROOT).replace('_', '-')));
        }
    }

    public void count(Event event) {
        Objects.requireNonNull(counters.get(event)).increment();
    }
}
