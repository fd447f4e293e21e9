package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.stream.StreamError;

/**
 * Frees memory when a memory budget is nearly exhausted, by ending (shedding) sessions. Sessions are ended in the order
 * of their {@link Rank}, roughly the least trusted first. Within a rank, the account that uses the most memory loses
 * its largest session first; anonymous sessions are grouped by network address instead of by account. Call bridges and
 * Jitsi services are never shed. Thread-safe.
 */
final class SessionShedder {
    /**
     * Anonymous sessions are normally ended first when memory is short. They lose that precedence while they together
     * use less than this percentage of the memory budget, because they are then not the cause of the shortage.
     */
    private static final int TOLERATED_ANONYMOUS_PERCENT = 10;

    /**
     * After a pass that found no session to end, the next pass runs only when the memory usage has grown by this
     * percentage of the budget, or at the next once-a-second check.
     */
    private static final int RESCAN_PERCENT = 2;

    /**
     * One pass ends only enough sessions to free this percentage of the memory budget. Ending a session is expensive,
     * because each stanza in its queue must be stored or answered with an error.
     */
    private static final int BATCH_PERCENT = 10;

    private static final int IPV6_NETWORK_BYTES = 8;

    private static final StreamError OUT_OF_MEMORY = StreamError.of(
            StreamError.Condition.RESOURCE_CONSTRAINT,
            "the server is short of memory, and too much is queued for this session; connect again");

    /**
     * The groups into which sessions are sorted, in the order in which they are ended to free memory. The sessions of a
     * group are ended once the memory usage exceeds {@code start} percent of the budget, until it has fallen to
     * {@code target} percent.
     */
    private enum Rank {
        DETACHED_ANONYMOUS(55, 45),
        STALLED_ANONYMOUS(55, 45),
        /**
         * Disconnected sessions that use much memory and may wait days for their client to resume them. Ending one
         * loses no messages, because the client reads them from its archives at its next login.
         */
        LARGE_SLEEPING(70, 60),
        LARGE_ANONYMOUS(80, 70),
        SMALL_STALLED_ANONYMOUS(80, 70),
        STALLED_ACCOUNT(95, 85),
        OTHER_ANONYMOUS(100, 95),
        OTHER_ACCOUNT(100, 95);

        final int start;
        final int target;

        Rank(int start, int target) {
            this.start = start;
            this.target = target;
        }
    }

    private record Candidate(Endpoint endpoint, long bytes) {}

    /** The sessions of one account or network address within one {@link Rank}, and their total memory usage. */
    private static final class Owner {
        final PriorityQueue<Candidate> largestFirst = new PriorityQueue<>(
                2, Comparator.comparingLong(Candidate::bytes).reversed());
        long bytes;
    }

    private final ResourceBudget budget;
    private final Endpoints endpoints;
    private final ToLongFunction<EndpointMemoryAccounting> weight;
    private final Consumer<Endpoint> action;
    private final long firstThreshold;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile long threshold;

    /**
     * Creates a shedder for one memory budget.
     *
     * @param weight returns how many bytes of the budget an endpoint uses
     * @param action frees an endpoint's memory; called on the event loop of the endpoint
     */
    SessionShedder(
            ResourceBudget budget,
            Endpoints endpoints,
            ToLongFunction<EndpointMemoryAccounting> weight,
            Consumer<Endpoint> action) {
        this.budget = budget;
        this.endpoints = endpoints;
        this.weight = weight;
        this.action = action;
        this.firstThreshold = SessionMemoryBudgets.percent(budget, Rank.DETACHED_ANONYMOUS.start);
        this.threshold = firstThreshold;
    }

    /** Ends an endpoint's session to free the heap memory that it uses. Runs on the endpoint's event loop. */
    static void endSession(Endpoint endpoint) {
        if (!endpoint.isClosed()) {
            endpoint.context().meters().shed();
            endpoint.end(OUT_OF_MEMORY);
        }
    }

    /**
     * Closes an endpoint's connection to free its output buffers. A resumable session can still be resumed afterwards.
     * Runs on the endpoint's event loop.
     */
    static void closeConnection(Endpoint endpoint) {
        if (!endpoint.isOpen()) {
            endSession(endpoint);
        } else if (endpoint.isConnected()) {
            endpoint.context().meters().shed();
            endpoint.abortConnection(OUT_OF_MEMORY);
        } else {
            endpoint.stream().drop();
        }
        endpoint.memory().newStream(); // Stop counting the closed stream's buffers as the endpoint's memory.
    }

    /**
     * Called after the memory usage has grown. If the usage exceeds the threshold, schedules a pass that ends
     * sessions to free memory. The pass runs in a later task, because the caller may be in the middle of delivering a
     * stanza.
     */
    void charged(EventLoop loop) {
        if (budget.used() > threshold && running.compareAndSet(false, true)) {
            try {
                loop.execute(this::pass);
            } catch (RejectedExecutionException stopped) {
                running.set(false);
            }
        }
    }

    void tick() {
        threshold = firstThreshold;
        if (budget.used() > firstThreshold) {
            endpoints.loops().stream().findAny().ifPresent(this::charged);
        }
    }

    /**
     * Ends one batch of sessions and then schedules another pass, which measures the memory usage again. The amount
     * freed cannot be predicted, because a stanza that is queued for several sessions stays in memory when only one of
     * them ends.
     */
    private void pass() {
        long used = budget.used();
        List<Endpoint> victims = used > firstThreshold ? victims(used) : List.of();
        if (victims.isEmpty()) {
            threshold = Math.max(firstThreshold, used + SessionMemoryBudgets.percent(budget, RESCAN_PERCENT));
            running.set(false);
            return;
        }
        AtomicInteger left = new AtomicInteger(victims.size());
        for (Endpoint victim : victims) {
            victim.runLater(() -> {
                try {
                    budget.recordRefusal();
                    action.accept(victim);
                } finally {
                    if (left.decrementAndGet() == 0) {
                        victim.runLater(this::pass);
                    }
                }
            });
        }
    }

    private List<Endpoint> victims(long used) {
        Map<Rank, Map<Object, Owner>> ranks = new EnumMap<>(Rank.class);
        long anonymous = 0;
        for (Endpoint endpoint : endpoints.all()) {
            long bytes = weight.applyAsLong(endpoint.memory());
            if (bytes > 0 && endpoint.priority() != Priority.RESERVED && !endpoint.isClosed()) {
                Owner owner = ranks.computeIfAbsent(rank(endpoint, bytes), first -> new HashMap<>())
                        .computeIfAbsent(owner(endpoint), first -> new Owner());
                owner.largestFirst.add(new Candidate(endpoint, bytes));
                owner.bytes += bytes;
                anonymous += endpoint.priority() == Priority.ANONYMOUS ? bytes : 0;
            }
        }
        // In one pass, end sessions from only one rank (group of sessions): the first rank whose memory threshold is
        // exceeded. The next pass measures how much memory was freed before it considers further ranks.
        for (Map.Entry<Rank, Map<Object, Owner>> entry : ranks.entrySet()) {
            Rank rank = entry.getKey();
            long excess = used - SessionMemoryBudgets.percent(budget, rank.target);
            if (rank.compareTo(Rank.STALLED_ACCOUNT) < 0 && rank != Rank.LARGE_SLEEPING && used <= budget.limit()) {
                excess =
                        Math.min(excess, anonymous - SessionMemoryBudgets.percent(budget, TOLERATED_ANONYMOUS_PERCENT));
            }
            if (used > SessionMemoryBudgets.percent(budget, rank.start) && excess > 0) {
                return largest(
                        entry.getValue().values(),
                        Math.min(excess, SessionMemoryBudgets.percent(budget, BATCH_PERCENT)));
            }
        }
        return List.of();
    }

    private static List<Endpoint> largest(Collection<Owner> candidates, long excess) {
        PriorityQueue<Owner> owners = new PriorityQueue<>(
                Comparator.comparingLong((Owner owner) -> owner.bytes).reversed());
        owners.addAll(candidates);
        List<Endpoint> victims = new ArrayList<>();
        long freed = 0;
        while (freed < excess && !owners.isEmpty()) {
            Owner owner = owners.remove();
            Candidate victim = owner.largestFirst.remove();
            victims.add(victim.endpoint());
            freed += victim.bytes();
            owner.bytes -= victim.bytes();
            if (!owner.largestFirst.isEmpty()) {
                owners.add(owner);
            }
        }
        return victims;
    }

    private static Rank rank(Endpoint endpoint, long bytes) {
        boolean large = bytes > MemoryLimits.SMALL_BACKLOG_BYTES;
        boolean stalled = endpoint.memory().isStalled();
        if (large && endpoint.isSleeping()) {
            return Rank.LARGE_SLEEPING;
        }
        if (endpoint.priority() != Priority.ANONYMOUS) {
            return large && stalled ? Rank.STALLED_ACCOUNT : Rank.OTHER_ACCOUNT;
        }
        if (!stalled) {
            return large ? Rank.LARGE_ANONYMOUS : Rank.OTHER_ANONYMOUS;
        }
        if (!large) {
            return Rank.SMALL_STALLED_ANONYMOUS;
        }
        return endpoint.isConnected() ? Rank.STALLED_ANONYMOUS : Rank.DETACHED_ANONYMOUS;
    }

    /**
     * Returns the key by which a session's memory is grouped: its account or, for an anonymous session, its IPv4
     * address or IPv6 network. An anonymous user gets a new JID at each login, so the JID would not identify that user.
     */
    private static Object owner(Endpoint endpoint) {
        InetAddress address = endpoint.priority() == Priority.ANONYMOUS
                ? endpoint.stream().peer().getAddress()
                : null;
        if (address == null) {
            return endpoint.address().bare();
        }
        byte[] bytes = address.getAddress();
        return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, IPV6_NETWORK_BYTES));
    }
}
