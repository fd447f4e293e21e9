package org.trestle.net.port;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the outcomes of connections to a port that several protocols share, for metrics. An outcome is either the name
 * of the service that took over the connection, or the {@link End} reason for closing it. Thread-safe.
 */
public final class PortCounters {

    /** The reasons for closing a connection before a service has taken it over. */
    enum End {
        /** The first bytes match no known protocol. */
        UNKNOWN,
        /** The connection's protocol could not be detected within the {@link ProtocolDetectionLimits#decision()} timeout. */
        TOO_SLOW,
        /** The client offers only unsupported ALPN protocols (RFC 7301 3.2). */
        NO_PROTOCOL,
        /** The node had no capacity for another TLS handshake. */
        OVERLOADED,
        /** TLS failed. */
        TLS_FAILED,
        /** A PROXY header is missing, malformed, or from an address that may not send one. */
        PROXY_REFUSED,
        /** An internal error occurred. */
        INTERNAL_ERROR;

        String tag() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final Map<String, LongAdder> counts = new LinkedHashMap<>();

    PortCounters(List<SharedPortProtocol> services) {
        for (SharedPortProtocol service : services) {
            counts.put(service.name(), new LongAdder());
            counts.put(service.unavailableTag(), new LongAdder());
        }
        for (End end : End.values()) {
            counts.put(end.tag(), new LongAdder());
        }
    }

    void count(String tag) {
        adder(tag).increment();
    }

    /** Returns the metric tag of each connection outcome that is counted. */
    public Set<String> tags() {
        return Set.copyOf(counts.keySet());
    }

    /** Returns how many connections have had the outcome {@code tag} since the port was opened. */
    public long total(String tag) {
        return adder(tag).sum();
    }

    private LongAdder adder(String tag) {
        LongAdder adder = counts.get(tag);
        if (adder == null) {
            throw new IllegalStateException("no counter for " + tag);
        }
        return adder;
    }
}
