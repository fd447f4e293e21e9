package org.trestle.net.admission;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The client addresses of resumable sessions that have recently lost their connection. Logins from these addresses get
 * priority. The address is the only early sign of a resumption, because a client asks to resume only after TLS and
 * SASL. Thread-safe.
 */
final class ResumingClientAddresses {
    private static final long RETENTION_NANOS = Duration.ofMinutes(1).toNanos();

    private final int capacity;
    private final LongSupplier nanos;

    /** When each address was added, oldest first. */
    private final Map<String, Long> added = new LinkedHashMap<>();

    ResumingClientAddresses(int capacity, LongSupplier nanos) {
        this.capacity = capacity;
        this.nanos = nanos;
    }

    void add(String address) {
        synchronized (added) {
            long now = nanos.getAsLong();
            added.remove(address);
            added.put(address, now);
            Iterator<Long> oldest = added.values().iterator();
            while (now - oldest.next() >= RETENTION_NANOS || added.size() > capacity) {
                oldest.remove();
            }
        }
    }

    boolean contains(String address) {
        synchronized (added) {
            Long since = added.get(address);
            return since != null && nanos.getAsLong() - since < RETENTION_NANOS;
        }
    }
}
