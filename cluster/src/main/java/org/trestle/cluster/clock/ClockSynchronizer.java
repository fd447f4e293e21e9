package org.trestle.cluster.clock;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.clock.ClusterClock.MajorityBounds;

/** Reads the other voters' clocks periodically, and corrects this node's {@link ClusterClock} with them. Thread-safe. */
public final class ClockSynchronizer implements ClusterTime {
    private static final String SUBJECT = "store-expiry-time";

    static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration STARTING_INTERVAL = Duration.ofMillis(500);
    private static final Duration MAX_READING_AGE = INTERVAL.multipliedBy(3);

    /** A slower answer is discarded, because it is not known when its clock was read. */
    private static final Duration MAX_ROUND_TRIP = Duration.ofSeconds(3);

    /** Shorter than {@link ClusterClock#MAX_STEP}, so that a quick restart after a crash is no jump. */
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    private static final byte[] NO_READING = new byte[0];

    private record Sample(ClockReading reading, long nanos) {}

    private final ClusterClock clock;
    private final Cluster cluster;
    private final Supplier<Collection<NodeId>> voters;
    private final Runnable save;
    private final Map<NodeId, Sample> samples = new ConcurrentHashMap<>();
    private final Object lock = new Object();
    private volatile Map<NodeId, Duration> offsets = Map.of();
    private volatile boolean closed;

    /** Guarded by the lock. */
    private long savedNanos;

    /** @param save stores {@link ClusterClock#saved} without blocking */
    public ClockSynchronizer(ClusterClock clock, Cluster cluster, Supplier<Collection<NodeId>> voters, Runnable save) {
        this.clock = clock;
        this.cluster = cluster;
        this.voters = voters;
        this.save = save;
        this.savedNanos = clock.nanos();
    }

    /** Starts the comparisons. The only voter of a cluster has its time when this returns. */
    public void start() {
        cluster.rpc().register(SUBJECT, this::answer);
        cluster.onServing(serving -> {
            if (serving && !clock.isAgreed()) {
                compare();
            }
        });
        tick();
    }

    private void tick() {
        if (!closed) {
            compare();
            clock.after(clock.isAgreed() ? INTERVAL : STARTING_INTERVAL, this::tick);
        }
    }

    /** Discards the time of the node's former cluster. Call this before the node answers members of the next one. */
    public void reset() {
        synchronized (lock) {
            samples.clear();
            clock.reset();
        }
        save.run();
    }

    /** A request carries a reading if its sender has just been told to confirm the time. */
    private CompletionStage<byte[]> answer(byte[] request) {
        if (request.length > 0 && clock.update(List.of(ClockReading.decode(request)), null)) {
            samples.clear(); // They may be from before the jump.
            save.run();
        }
        return CompletableFuture.completedFuture(clock.reading().encode());
    }

    @Override
    public CompletionStage<Status> compare() {
        return exchange(NO_READING).thenApply(done -> status());
    }

    private CompletionStage<Void> exchange(byte[] request) {
        update();
        return CompletableFuture.allOf(voters.get().stream()
                .filter(voter -> !voter.equals(cluster.self()))
                .map(voter -> read(voter, request).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }

    private CompletionStage<Void> read(NodeId voter, byte[] request) {
        long sent = clock.nanos();
        return cluster.rpc()
                .call(voter, SUBJECT, request)
                .thenApply(ClockReading::decode)
                .handle((reading, unanswered) -> {
                    long roundTrip = clock.nanos() - sent;
                    if (unanswered == null && roundTrip <= MAX_ROUND_TRIP.toNanos()) {
                        samples.put(voter, new Sample(reading, sent + roundTrip / 2));
                        update();
                    }
                    return null;
                });
    }

    /** Corrects the clock with the recent readings, and returns the bounds that they give. */
    private @Nullable MajorityBounds update() {
        synchronized (lock) {
            Collection<NodeId> all = voters.get();
            long now = clock.nanos();
            samples.entrySet()
                    .removeIf(each ->
                            !all.contains(each.getKey()) || now - each.getValue().nanos > MAX_READING_AGE.toNanos());
            Map<NodeId, ClockReading> peers = new TreeMap<>();
            samples.forEach((id, sample) -> peers.put(id, sample.reading.after(Duration.ofNanos(now - sample.nanos))));
            Map<NodeId, Instant> clocks = new HashMap<>();
            peers.forEach((id, reading) -> clocks.put(id, reading.machine()));
            if (all.contains(cluster.self())) {
                clocks.put(cluster.self(), clock.reading().machine());
            }
            MajorityBounds majority = MajorityBounds.of(clocks.values(), all.size());
            boolean jumped = clock.update(peers.values(), majority);
            if (!closed && (jumped || now - savedNanos >= SAVE_INTERVAL.toNanos())) {
                savedNanos = now;
                save.run();
            }
            Instant reference = majority == null ? clock.now() : majority.clamp(clock.now());
            Map<NodeId, Duration> ahead = new TreeMap<>();
            clocks.forEach((id, time) -> ahead.put(id, Duration.between(reference, time)));
            offsets = ahead;
            return majority;
        }
    }

    @Override
    public Status status() {
        return new Status(clock.now(), clock.unconfirmed(), clock.ignoredJump(), clock.needsAttention(), offsets);
    }

    @Override
    public CompletionStage<Status> confirm() {
        samples.clear();
        return exchange(NO_READING).thenCompose(read -> {
            MajorityBounds majority = update();
            if (majority == null || majority.isAmbiguous()) {
                return CompletableFuture.failedFuture(
                        new ClusterUnavailableException(
                                "the time was not confirmed, because no "
                                        + "majority of the members answers with clocks that agree; \"xmpp clock status\" shows them"));
            }
            clock.confirm(majority);
            save.run();
            return exchange(clock.reading().encode()).thenApply(sent -> status());
        });
    }

    /** Stops the comparisons, and saves the time. */
    public void close() {
        synchronized (lock) {
            if (!closed) {
                closed = true;
                save.run();
            }
        }
    }
}
