package org.trestle.operations.diagnostics.monitoring;

import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.search.Search;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.StreamSupport;

/** Reads this node's meters, which are the same as those at {@code /metrics}. Thread-safe. */
public record MeterReader(MeterRegistry registry) {
    private static final String STREAM = "xmpp.stream";
    private static final String EVENT = "event";
    private static final String REFUSED = "turn.refused";
    private static final String CAUSE = "cause";

    private static long sum(Search found) {
        return found.meters().stream().mapToLong(MeterReader::value).sum();
    }

    private static long value(Meter meter) {
        return (long) StreamSupport.stream(meter.measure().spliterator(), false)
                .mapToDouble(Measurement::getValue)
                .sum();
    }

    private long event(String event) {
        return sum(registry.find(STREAM).tag(EVENT, event));
    }

    /**
     * Returns the totals of stanzas, logins, relayed bytes and refusals since the node started. {@code slot} is the
     * number of the sampling interval to record in the result.
     */
    ActivitySample total(long slot) {
        return new ActivitySample(
                slot,
                event("stanza-received"),
                event("authenticated"),
                bytes(),
                event("authentication-failed")
                        + refused().values().stream().mapToLong(Long::longValue).sum());
    }

    long sessions() {
        return sum(registry.find("xmpp.sessions"));
    }

    long guests() {
        return sum(registry.find("xmpp.sessions.guests"));
    }

    /**
     * Returns the number of TURN allocations over one transport.
     *
     * @param transport {@code udp}, {@code tcp}, {@code tls} or {@code dtls}
     */
    long relayed(String transport) {
        return sum(registry.find("turn.allocations").tag("transport", transport));
    }

    long bytes() {
        return sum(registry.find("turn.bytes-to-peer")) + sum(registry.find("turn.bytes-to-client"));
    }

    /** Returns the refused TURN requests by cause, without the authentication challenges that every client receives. */
    Map<String, Long> refused() {
        Map<String, Long> causes = new TreeMap<>();
        for (Meter meter : registry.find(REFUSED).meters()) {
            String cause = String.valueOf(meter.getId().getTag(CAUSE));
            long count = value(meter);
            if (count > 0 && !cause.equals("challenge") && !cause.equals("stale-nonce")) {
                causes.put(cause, count);
            }
        }
        return causes;
    }
}
