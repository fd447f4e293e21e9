package org.trestle.turn.net;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.PerAddressLimiter;

/**
 * Limits the number of connections, in total and per address. All event loops share one instance. Thread-safe and
 * non-blocking.
 */
final class RelayConnectionLimiter {
    /** The minimum interval between two log lines about refused connections. */
    static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(RelayConnectionLimiter.class);

    private final NetLimits limits;
    private final LongSupplier nanos;
    private final AtomicInteger total = new AtomicInteger();
    private final PerAddressLimiter perAddress;
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong nextLogAt;

    /** @param nanos a clock like {@link System#nanoTime} */
    RelayConnectionLimiter(NetLimits limits, LongSupplier nanos) {
        this.limits = limits;
        this.nanos = nanos;
        this.perAddress = new PerAddressLimiter(limits.maxConnectionsPerAddress());
        this.nextLogAt = new AtomicLong(nanos.getAsLong());
    }

    /**
     * Admits a new connection and counts it against the limits. Returns null on success. If a limit is reached, the
     * connection is not admitted, and the result is the statistics counter that names that limit.
     */
    NetCounters.@Nullable Count acquire(TransportAddress client) {
        NetCounters.Count tooMany = null;
        if (total.incrementAndGet() > limits.maxConnections()) {
            tooMany = NetCounters.Count.REFUSED_TOTAL;
        } else if (!perAddress.tryAcquire(client)) {
            tooMany = NetCounters.Count.REFUSED_PER_ADDRESS;
        }
        if (tooMany != null) {
            total.decrementAndGet();
            logRefusal(tooMany, client);
        }
        return tooMany;
    }

    void release(TransportAddress client) {
        perAddress.release(client);
        total.decrementAndGet();
    }

    /**
     * Transfers one connection from the per-address count of {@code from} to that of {@code to}. Returns false, and
     * changes nothing, if {@code to} has reached its limit.
     */
    boolean move(TransportAddress from, TransportAddress to) {
        if (!perAddress.tryAcquire(to)) {
            logRefusal(NetCounters.Count.REFUSED_PER_ADDRESS, to);
            return false;
        }
        perAddress.release(from);
        return true;
    }

    int total() {
        return total.get();
    }

    private void logRefusal(NetCounters.Count tooMany, TransportAddress client) {
        String line = line(tooMany, client);
        if (line != null) {
            LOG.warn("{}", line);
        }
    }

    /** Returns the log line for a refused connection, or null if the rate limit suppresses it. */
    @Nullable
    String line(NetCounters.Count tooMany, TransportAddress client) {
        long now = nanos.getAsLong();
        long from = nextLogAt.get();
        refused.incrementAndGet();
        if (now - from < 0 || !nextLogAt.compareAndSet(from, now + LOG_INTERVAL_NANOS)) {
            return null;
        }
        long more = refused.getAndSet(0) - 1;
        String reason = tooMany == NetCounters.Count.REFUSED_TOTAL
                ? "there are " + limits.maxConnections()
                        + " connections already (trestle.turn.limits.connections raises this, up to one per 64 KiB of heap and to half of the relay's open files)"
                : "this address has " + limits.maxConnectionsPerAddress()
                        + " connections already (trestle.turn.limits.connections-per-address raises this; "
                        + "behind a load balancer, set trestle.turn.proxies so that it can report the client's "
                        + "address)";
        return "connection refused client=" + client.ip().getHostAddress() + ": " + reason
                + (more > 0 ? " (" + more + " more were refused since the last line)" : "");
    }
}
