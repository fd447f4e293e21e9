package org.trestle.operations.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;

/**
 * Asks the leader when it was elected. A node that has started or returned since then knows only when it first saw that leader.
 * Thread-safe.
 */
public final class LeaderTenure {
    private static final String SUBJECT = "leader-tenure";

    /** Operators need the status most during a failure, so a leader that hangs may delay it only briefly. */
    private static final long TIMEOUT_MILLIS = 200;

    /** @param age the time since the election, by a monotonic clock */
    public record Election(Duration age, Instant at) {}

    /** @param nanos when the reply arrived */
    private record Reply(NodeId leader, long term, Election election, long nanos) {}

    private final Cluster cluster;

    /** The leader is asked once in each term. */
    private volatile @Nullable Reply known;

    LeaderTenure(Cluster cluster) {
        this.cluster = cluster;
        cluster.rpc().register(SUBJECT, request -> CompletableFuture.completedFuture(answer(cluster.status())));
    }

    private static byte[] answer(ClusterStatus status) {
        Election own = status.self().equals(status.leader()) ? observed(status) : null;
        return own == null
                ? new byte[0]
                : (status.term() + " " + own.age().toMillis() + " " + own.at()).getBytes(UTF_8);
    }

    private static @Nullable Election observed(ClusterStatus status) {
        Duration age = status.sinceLeaderChange();
        Instant at = status.lastLeaderChange();
        return age == null || at == null ? null : new Election(age, at);
    }

    /** Returns the leader's own record, or else this node's observation. Blocks briefly. */
    @Nullable
    Election query(ClusterStatus status) {
        NodeId leader = status.leader();
        if (leader == null || leader.equals(status.self())) {
            return observed(status);
        }
        if (replyFor(leader, status.term()).isEmpty()) {
            cluster.rpc()
                    .call(leader, SUBJECT, new byte[0])
                    .thenAccept(reply -> remember(leader, new String(reply, UTF_8).split(" ", -1)))
                    .exceptionally(silentOrEarlierRelease -> null)
                    .toCompletableFuture()
                    .completeOnTimeout(null, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
        return replyFor(leader, status.term())
                .map(reply -> new Election(
                        reply.election().age().plusNanos(System.nanoTime() - reply.nanos()),
                        reply.election().at()))
                .orElse(observed(status));
    }

    private Optional<Reply> replyFor(NodeId leader, long term) {
        return Optional.ofNullable(known).filter(reply -> reply.leader().equals(leader) && reply.term() == term);
    }

    private void remember(NodeId leader, String[] fields) {
        if (fields.length >= 3) {
            Election election = new Election(Duration.ofMillis(Long.parseLong(fields[1])), Instant.parse(fields[2]));
            known = new Reply(leader, Long.parseLong(fields[0]), election, System.nanoTime());
        }
    }
}
