package org.trestle.store;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;

/**
 * The time by which stored data expires. A deletion cannot be undone, so this time advances only as far as the clocks
 * of a majority of the voters, and each node ignores a forward jump of its own clock for a day. Thread-safe.
 */
public final class ExpiryClock {
    /** The wall clock has jumped if it has advanced by this much more than the monotonic clock. */
    private static final Duration MAX_STEP = Duration.ofMinutes(5);

    /** A jump that has lasted this long is taken to be a correction. */
    private static final Duration JUMP_ACCEPTANCE_DELAY = Duration.ofDays(1);

    private final String subject;
    private final Cluster cluster;
    private final Timers timers;
    private final Object lock = new Object();

    // These fields are guarded by "lock".
    private Instant accepted;
    private long acceptedNanos;
    private @Nullable Long jumpSeenNanos;

    /** @param subject the name of the RPC with which the nodes read each other's instance */
    public ExpiryClock(String subject, Cluster cluster, Timers timers) {
        this.subject = subject;
        this.cluster = cluster;
        this.timers = timers;
        accepted = timers.now();
        acceptedNanos = timers.nanos();
        cluster.rpc()
                .register(
                        subject,
                        request -> CompletableFuture.completedFuture(ByteBuffer.allocate(Long.BYTES)
                                .putLong(localTime().toEpochMilli())
                                .array()));
    }

    /**
     * Returns the latest time that a majority of the voters has reached. If fewer answer, for example because they run
     * an older release, it returns the earliest of the known times. The stage does not fail.
     */
    public CompletionStage<Instant> now() {
        ClusterStatus status = cluster.status();
        CompletionStage<List<Instant>> times = CompletableFuture.completedFuture(new ArrayList<>(List.of(localTime())));
        for (ClusterStatus.Peer peer : status.servers()) {
            if (peer.voting() && peer.up() && !peer.id().equals(status.self())) {
                times = times.thenCombine(timeOf(peer.id()), (known, time) -> {
                    time.ifPresent(known::add);
                    return known;
                });
            }
        }
        return times.thenApply(known -> {
            known.sort(Comparator.reverseOrder());
            return known.get((int) Math.min(status.voters() / 2, known.size() - 1L));
        });
    }

    private CompletionStage<Optional<Instant>> timeOf(NodeId member) {
        return CompletableFuture.completedFuture(new byte[0])
                .thenCompose(request -> cluster.rpc().call(member, subject, request))
                .thenApply(reply ->
                        Optional.of(Instant.ofEpochMilli(ByteBuffer.wrap(reply).getLong())))
                .exceptionally(unanswered -> Optional.empty());
    }

    /** Returns the time of this node's wall clock, without a recent forward jump. */
    private Instant localTime() {
        synchronized (lock) {
            long nanos = timers.nanos();
            Instant wall = timers.now();
            Instant expected = accepted.plusNanos(nanos - acceptedNanos);
            if (wall.isAfter(expected.plus(MAX_STEP))) {
                if (jumpSeenNanos == null) {
                    jumpSeenNanos = nanos;
                }
                if (nanos - jumpSeenNanos < JUMP_ACCEPTANCE_DELAY.toNanos()) {
                    return expected;
                }
            }
            jumpSeenNanos = null;
            accepted = wall;
            acceptedNanos = nanos;
            return wall;
        }
    }
}
