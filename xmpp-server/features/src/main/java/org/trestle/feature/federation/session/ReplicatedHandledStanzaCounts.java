package org.trestle.feature.federation.session;

import io.netty.channel.EventLoop;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;

/**
 * Keeps the handled counts (XEP-0198 5) of resumable inbound streams from other servers. Each count is replicated to
 * the standby node before it is acknowledged to the remote server. That server can therefore resume its stream on any
 * node, even after this node has failed. Confined to the federation event loop.
 */
public final class ReplicatedHandledStanzaCounts {
    private static final String SUBJECT = "federation-count";
    private static final String REFUSALS_SUBJECT = "federation-refusals";
    private static final int MAX_STREAMS = 20_000;

    /**
     * How long to wait for another node to report its count. A node that has just failed never answers, but its standby
     * reports the count instead.
     */
    private static final int QUERY_TIMEOUT_MILLIS = 500;

    /** How long a resumption waits for the last stanzas of the previous connection. The peer resends them otherwise. */
    private static final int FINAL_COUNT_TIMEOUT_MILLIS = 300;

    /** Replicates the handled count of an inbound stream to the standby node. */
    public interface Replication {
        /** Runs {@code task} on the event loop when the standby has the count, or at once if there is no standby. */
        void replicate(String key, int count, Runnable task);
    }

    private final Cluster cluster;
    private final EventLoop loop;
    private final Replication replication;
    private final InboundRefusals refusals = new InboundRefusals();
    private final Map<String, ServerSession> live = new HashMap<>();
    private final Map<String, CompletableFuture<Void>> finalCounts = new HashMap<>();
    private final Map<String, Integer> counts = BoundedMap.lru(MAX_STREAMS);

    /** For each closed connection whose final count has not been recorded, the action that discards its waiting stanzas. */
    private final Map<String, Runnable> unfinished = BoundedMap.lru(MAX_STREAMS);

    public ReplicatedHandledStanzaCounts(Cluster cluster, EventLoop loop, Replication replication) {
        this.cluster = cluster;
        this.loop = loop;
        this.replication = replication;
    }

    /** Registers the RPC handler through which other nodes ask this node for a stream's handled count. */
    public void serve() {
        cluster.rpc()
                .register(
                        SUBJECT,
                        request -> CompletableFuture.completedFuture(new String(request, StandardCharsets.UTF_8))
                                .thenComposeAsync(this::release, loop));
        cluster.rpc()
                .register(
                        REFUSALS_SUBJECT,
                        request -> CompletableFuture.supplyAsync(
                                () -> refusals.encode(new String(request, StandardCharsets.UTF_8)), loop));
    }

    public InboundRefusals refusals() {
        return refusals;
    }

    /** Returns the key of a stream. It includes the peer's domain, so that no other peer can resume the stream. */
    static String key(String remote, String resumptionId) {
        return "s2s-" + UUID.nameUUIDFromBytes((remote + ' ' + resumptionId).getBytes(StandardCharsets.UTF_8));
    }

    /** Records a count, unless a higher one is known. Counts wrap around, so they are compared by subtraction. */
    public void record(String key, int count) {
        counts.merge(key, count, ReplicatedHandledStanzaCounts::higher);
    }

    private static int higher(int one, int other) {
        return one - other > 0 ? one : other;
    }

    void replicate(String key, int count, Runnable task) {
        record(key, count);
        replication.replicate(key, count, task);
    }

    /** Sends the counts of all open streams to new standby nodes. An idle stream could not be resumed otherwise. */
    public void replicateAll() {
        for (String key : List.copyOf(live.keySet())) {
            Integer count = counts.get(key);
            if (count != null) {
                replication.replicate(key, count, () -> {});
            }
        }
    }

    /**
     * Records the count of a closed connection once its stanzas are safe. A resumption acknowledges that count, and later
     * stanzas on another node could overtake one that is still in flight.
     *
     * @param whenSafe runs a task on the event loop when the stanzas are safe
     * @param supersede runs if the stream is resumed before that. The peer then resends the stanzas, and the closed connection
     *     must not handle them too, because it might refuse one whose other copy is delivered.
     */
    void recordFinal(String key, int count, Consumer<Runnable> whenSafe, Runnable supersede) {
        unfinished.put(key, supersede);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        finalCounts.put(key, recorded);
        recorded.thenRun(() -> finalCounts.remove(key, recorded));
        whenSafe.accept(() -> {
            unfinished.remove(key, supersede);
            record(key, count);
            recorded.complete(null);
        });
        if (!recorded.isDone() && !loop.isShuttingDown()) {
            loop.schedule(() -> recorded.complete(null), FINAL_COUNT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    void attach(String key, ServerSession session) {
        live.put(key, session);
    }

    void detach(String key, ServerSession session) {
        live.remove(key, session);
    }

    /**
     * Prepares the resumption of an inbound stream on this node. It asks all reachable nodes to close the stream's
     * previous connection, and completes with the highest handled count that any of them reports.
     */
    CompletionStage<Optional<Integer>> claim(String key) {
        CompletionStage<Optional<Integer>> highest = release(key).thenApply(ReplicatedHandledStanzaCounts::decode);
        for (ClusterStatus.Peer peer : cluster.status().servers()) {
            if (peer.up() && !peer.id().equals(cluster.self())) {
                CompletableFuture<Optional<Integer>> answer = new CompletableFuture<>();
                AtomicBoolean reached = new AtomicBoolean();
                loop.schedule(() -> answer.complete(Optional.empty()), QUERY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                cluster.rpc()
                        .call(peer.id(), SUBJECT, key.getBytes(StandardCharsets.UTF_8))
                        .whenComplete((reply, failure) -> {
                            reached.set(failure == null);
                            answer.complete(failure == null ? decode(reply) : Optional.empty());
                        });
                highest = highest.thenCombine(
                        answer.thenCompose(count ->
                                reached.get() ? fetchRefusals(peer.id(), key).thenApply(done -> count) : answer),
                        (one, other) -> Stream.concat(one.stream(), other.stream())
                                .reduce(ReplicatedHandledStanzaCounts::higher));
            }
        }
        return highest;
    }

    /** Learns what a node has refused, after that node has closed the stream's previous connection. */
    private CompletionStage<Void> fetchRefusals(NodeId node, String key) {
        if (cluster.level() < Cluster.LEVEL_FENCED_DELIVERY) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> fetched = new CompletableFuture<>();
        loop.schedule(() -> fetched.complete(null), QUERY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        cluster.rpc()
                .call(node, REFUSALS_SUBJECT, key.getBytes(StandardCharsets.UTF_8))
                .thenAcceptAsync(reply -> refusals.merge(key, reply), loop)
                .whenComplete((merged, failure) -> fetched.complete(null));
        return fetched;
    }

    private CompletionStage<byte[]> release(String key) {
        ServerSession previous = live.get(key);
        if (previous != null) {
            previous.abort("the stream was resumed on another connection");
        }
        return finalCounts
                .getOrDefault(key, CompletableFuture.completedFuture(null))
                .thenApply(done -> {
                    Runnable supersede = unfinished.remove(key);
                    if (supersede != null) {
                        supersede.run();
                    }
                    return encode(counts.get(key));
                });
    }

    private static byte[] encode(@Nullable Integer count) {
        return count == null
                ? new byte[0]
                : ByteBuffer.allocate(Integer.BYTES).putInt(count).array();
    }

    private static Optional<Integer> decode(byte[] reply) {
        return reply.length == Integer.BYTES
                ? Optional.of(ByteBuffer.wrap(reply).getInt())
                : Optional.empty();
    }
}
