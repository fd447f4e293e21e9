package org.trestle.net.port;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** What has become of the connections of a shared port, for metrics: by the words of its services, and these. Any thread. */
public final class PortCounters {

    /** Why a connection ended that was nobody's yet. */
    enum End {
        /** It begins like nothing that is known. */
        UNKNOWN,
        /** {@link SharedLimits#decision()} was over. */
        TOO_SLOW,
        /** The client offers protocols in TLS, and none of ours (RFC 7301 3.2). */
        NO_PROTOCOL,
        /** The node had no capacity for another TLS handshake. */
        OVERLOADED,
        /** TLS failed. */
        TLS_FAILED,
        /** A PROXY header was due and did not come, or is none. */
        PROXY_REFUSED,
        /** Our own mistake. */
        INTERNAL_ERROR;

        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final Map<String, LongAdder> counts = new LinkedHashMap<>();

    PortCounters(List<PortService> services) {
        for (PortService service : services) {
            counts.put(service.name(), new LongAdder());
            counts.put(service.missing(), new LongAdder());
        }
        for (End end : End.values()) {
            counts.put(end.word(), new LongAdder());
        }
    }

    void count(String word) {
        adder(word).increment();
    }

    /** All that is counted. */
    public Set<String> words() {
        return Set.copyOf(counts.keySet());
    }

    /** How often since the start. */
    public long total(String word) {
        return adder(word).sum();
    }

    private LongAdder adder(String word) {
        LongAdder adder = counts.get(word);
        if (adder == null) {
            throw new IllegalStateException("no counter for " + word);
        }
        return adder;
    }
}
