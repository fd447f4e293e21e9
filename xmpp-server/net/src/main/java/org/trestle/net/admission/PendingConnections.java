package org.trestle.net.admission;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;

/**
 * Limits the connections that have no session yet, per address, per listener and per node. Thread-safe.
 *
 * <p>At a limit, an existing connection is closed to make room for the new one. The first choice is a connection whose
 * login has stalled, and the second is the oldest one that has not started to log in. If all connections are making
 * progress, the new one is refused instead, so that no login work is wasted.
 */
public final class PendingConnections {
    public static final LimitedResource PENDING_CONNECTIONS = LimitedResource.count(
                    "pending-connections",
                    "connections that have not logged in",
                    "block the source of the connections, or " + LimitedResource.MORE_HEAP)
            .withHeap(4, 3);

    /**
     * How long a connection is protected from being closed to make room for a new one, after its login has made
     * progress. Progress means that the login was queued or allowed to start, or that the peer authenticated.
     */
    public static final Duration GRACE = Duration.ofSeconds(2);

    /** One address may use a quarter of a total limit, or this many connections if that is more. */
    private static final int MIN_SHARE_CONNECTIONS = 100;

    private final int limit;
    private final LongSupplier nanos;
    private final Counter shed;
    private final Object lock = new Object();
    private final Group node = new Group();
    private volatile LongSupplier borrowed = () -> 0;

    PendingConnections(int limit, LongSupplier nanos, MeterRegistry registry) {
        this.limit = limit;
        this.nanos = nanos;
        this.shed = ResourceBudget.observe(PENDING_CONNECTIONS, this::size, this::limit, registry);
    }

    /** Reduces a limit per address so that one address leaves most of {@code total} to the others. */
    public static int shareOfTotal(int perAddress, long total) {
        return (int) Math.min(perAddress, Math.max(MIN_SHARE_CONNECTIONS, total / 4));
    }

    /**
     * Creates the limiter for one listening port. It allows {@code perAddress} unauthenticated connections from each
     * client address, up to its {@linkplain #shareOfTotal share} of the node's limit.
     */
    public Listener listener(int perAddress) {
        return new Listener(perAddress);
    }

    /**
     * Raises the node-wide limit on connections without a session by the node's spare session capacity. The node can
     * thus accept a burst of new clients as long as it has room for their sessions.
     *
     * @param unusedSessions supplies the number of additional sessions that the node can hold; it must be thread-safe
     *     and must not block
     */
    public void borrow(LongSupplier unusedSessions) {
        borrowed = unusedSessions;
    }

    private long limit() {
        return limit + Math.max(0, borrowed.getAsLong());
    }

    private long size() {
        synchronized (lock) {
            return node.size();
        }
    }

    /** The connections that count against one limit: those of one address, one listener or the whole node. */
    private static final class Group {
        /** The connections that have not started a handshake, in order of arrival. */
        final Set<Connection> idle = new LinkedHashSet<>(4);

        /**
         * The connections that have started to log in, with the one that has gone longest without progress first. A
         * connection is not evicted within {@link #GRACE} of its latest progress.
         */
        final Set<Connection> started = new LinkedHashSet<>(4);

        int size() {
            return idle.size() + started.size();
        }

        boolean remove(Connection connection) {
            return idle.remove(connection) || started.remove(connection);
        }

        void moveToStarted(Connection connection) {
            if (remove(connection)) {
                started.add(connection);
            }
        }

        @Nullable
        Connection victim(long now, boolean ignoreGrace) {
            Connection slowest = started.isEmpty() ? null : started.iterator().next();
            if (slowest != null && now - slowest.progressed >= GRACE.toNanos()) {
                return slowest;
            }
            if (!idle.isEmpty()) {
                return idle.iterator().next();
            }
            return ignoreGrace ? slowest : null;
        }
    }

    /** The unauthenticated connections of one listener. */
    public final class Listener {
        private final int perAddress;
        private final Group all = new Group();
        private final Map<String, Group> byAddress = new HashMap<>();

        private Listener(int perAddress) {
            this.perAddress = perAddress;
        }

        /** Returns how many unauthenticated connections one address may have now. */
        public int limitPerAddress() {
            return shareOfTotal(perAddress, limit());
        }

        /** Whether this address has as many unauthenticated connections as it may have. */
        public boolean isAtLimit(String address) {
            synchronized (lock) {
                Group same = byAddress.get(address);
                return same != null && same.size() >= limitPerAddress();
            }
        }

        /**
         * Adds a new connection. If a limit is reached, an existing connection is closed to make room. Returns null if
         * none may be closed.
         *
         * @param address the client's address; null for a connection from a proxy, to which no per-address limit
         *     applies
         * @param full whether the listener has reached its total limit, so that one of its connections must be closed
         * @param reserved whether the client is privileged. To admit such a client, even another address's login in
         *     progress may be closed.
         * @param displace closes the new connection if it is later evicted for another one; called on any thread
         */
        public @Nullable Connection add(@Nullable String address, boolean full, boolean reserved, Runnable displace) {
            Connection connection = new Connection(this, displace);
            Connection victim = null;
            synchronized (lock) {
                Group same = address == null ? null : byAddress.get(address);
                Group groupAtLimit = null;
                if (same != null && same.size() >= limitPerAddress()) {
                    groupAtLimit = same;
                } else if (full) {
                    groupAtLimit = all;
                } else if (node.size() >= limit()) {
                    groupAtLimit = node;
                    shed.increment();
                }
                if (groupAtLimit != null) {
                    victim = groupAtLimit.victim(nanos.getAsLong(), reserved && groupAtLimit != same);
                    if (victim == null) {
                        return null;
                    }
                    victim.remove();
                }
                node.idle.add(connection);
                all.idle.add(connection);
                connection.joinAddress(address);
            }
            if (victim != null) {
                victim.displace.run();
            }
            return connection;
        }
    }

    /** One connection without a session. */
    public final class Connection {
        private final Listener listener;
        private final Runnable displace;
        private @Nullable String address;
        private long progressed;
        private boolean removed;

        private Connection(Listener listener, Runnable displace) {
            this.listener = listener;
            this.displace = displace;
        }

        /**
         * Records that this connection's login has made progress, which protects it from eviction for another
         * {@link #GRACE} period. Call this only for steps that a peer cannot repeat at will; otherwise the peer could
         * avoid eviction forever.
         */
        public void progress() {
            synchronized (lock) {
                progressed = nanos.getAsLong();
                node.moveToStarted(this);
                listener.all.moveToStarted(this);
                Group same = address == null ? null : listener.byAddress.get(address);
                if (same != null) {
                    same.moveToStarted(this);
                }
            }
        }

        /**
         * Records that the peer has authenticated. The connection no longer counts against the per-address and
         * per-listener limits. It still counts against the node-wide limit until {@link #remove} is called.
         */
        public void authenticated() {
            synchronized (lock) {
                if (leaveListener()) {
                    progress();
                }
            }
        }

        /** Stops counting the connection, because it has a session or is closed. */
        public void remove() {
            synchronized (lock) {
                removed = true;
                leaveListener();
                node.remove(this);
            }
        }

        /**
         * Counts this connection from an HTTP proxy against the per-address limit of {@code client}, for the duration
         * of that client's request. Null stops counting it against any address. Returns false if the client has reached
         * its limit. Unlike for a direct connection, no other connection is closed to make room, because the count
         * lasts for only one request.
         */
        public boolean chargeTo(@Nullable String client) {
            synchronized (lock) {
                leaveAddress();
                if (client == null || removed) {
                    return true;
                }
                Group same = listener.byAddress.get(client);
                if (same != null && same.size() >= listener.limitPerAddress()) {
                    return false;
                }
                joinAddress(client);
                return true;
            }
        }

        private void joinAddress(@Nullable String client) {
            address = client;
            if (client != null) {
                listener.byAddress
                        .computeIfAbsent(client, first -> new Group())
                        .idle
                        .add(this);
            }
        }

        private void leaveAddress() {
            if (address != null) {
                listener.byAddress.computeIfPresent(
                        address, (key, same) -> same.remove(this) && same.size() == 0 ? null : same);
                address = null;
            }
        }

        private boolean leaveListener() {
            leaveAddress();
            return listener.all.remove(this);
        }
    }
}
