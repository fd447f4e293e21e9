package org.trestle.feature.federation.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.trestle.base.budget.BoundedMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.NodeId;

/**
 * Keeps the handled counts (XEP-0198 5) and journals of resumable inbound streams from other servers. Each count is replicated to
 * the standby node before it is acknowledged to the remote server. That server can therefore resume its stream on any
 * node, even after this node has failed. Confined to the federation event loop.
 */
public final class ReplicatedHandledStanzaCounts {
    private static final String SUBJECT = "federation-count";
    private static final int MAX_STREAMS = 20_000;

    /**
     * How long to wait for another node to report its count. A node that has just failed never answers, but its standby
     * reports the count instead.
     */
    private static final int QUERY_TIMEOUT_MILLIS = 500;

    /** How long a resumption waits for the last stanzas of the previous connection. The peer resends them otherwise. */
    private static final int FINAL_COUNT_TIMEOUT_MILLIS = 300;

    /** Replicates the state of an inbound stream to the standby node. */
    public interface Replication {
        /** Runs {@code task} on the event loop when the standby has the count, or at once if there is no standby. */
        void replicateCount(String key, int count, Runnable task);

        /** Like {@link #replicateCount}, for an update that the standby passes to {@code recordJournal}. */
        void replicateJournal(String key, byte[] update, Runnable task);
    }

    private final Cluster cluster;
    private final EventLoop loop;
    private final Replication replication;
    private final InboundRefusals refusals = new InboundRefusals();
    private final Map<String, ServerSession> live = new HashMap<>();
    private final Map<String, CompletableFuture<Void>> finalCounts = new HashMap<>();
    private final InboundStreamReplicas replicas = new InboundStreamReplicas();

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
    }

    public InboundRefusals refusals() {
        return refusals;
    }

    /** Returns the key of a stream. It includes the peer's domain, so that no other peer can resume the stream. */
    static String key(String remote, String resumptionId) {
        return "s2s-" + UUID.nameUUIDFromBytes((remote + ' ' + resumptionId).getBytes(StandardCharsets.UTF_8));
    }

    /** Records a count, unless a later state is known. */
    public void record(String key, int count) {
        replicas.recordCount(key, count);
    }

    public void recordJournal(String key, ByteBuf update) {
        replicas.apply(key, update);
    }

    void replicate(String key, int count, Runnable task) {
        record(key, count);
        replication.replicateCount(key, count, task);
    }

    void replicateJournal(String key, byte[] update, Runnable task) {
        recordJournal(key, Unpooled.wrappedBuffer(update));
        replication.replicateJournal(key, update, task);
    }

    /** Sends the state of all open streams to new standby nodes. An idle stream could not be resumed otherwise. */
    public void replicateAll() {
        List.copyOf(live.values()).forEach(ServerSession::replicateSnapshot);
    }

    /** Completes when this node has applied what a stream's previous node has committed. */
    CompletionStage<Void> catchUp() {
        return cluster.tables().barrier();
    }

    /**
     * Records the count of a closed connection once its stanzas are safe. A resumption acknowledges that count, and later
     * stanzas on another node could overtake one that is still in flight.
     *
     * @param whenSafe runs a task on the event loop when the stanzas are safe
     * @param supersede runs if the stream is resumed before that. The peer then resends the stanzas, and the closed connection
     *     must not handle them too, because it might refuse one whose other copy is delivered.
     */
    void recordFinal(String key, Runnable recordCount, Consumer<Runnable> whenSafe, Runnable supersede) {
        unfinished.put(key, supersede);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        finalCounts.put(key, recorded);
        recorded.thenRun(() -> finalCounts.remove(key, recorded));
        whenSafe.accept(() -> {
            unfinished.remove(key, supersede);
            recordCount.run();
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
     * previous connection, and completes with the latest state that any of them reports.
     */
    CompletionStage<Optional<InboundStreamState>> claim(String key) {
        CompletionStage<Optional<InboundStreamState>> own = release(key).thenApply(reply -> readReply(key, reply));
        // A node that does not answer counts as one without a state, because the stream cannot wait for it.
        return own.thenCombine(
                MemberQuery.otherServers(cluster.members())
                        .withoutWaitingForDownMembers()
                        .ask(node -> claimFrom(node, key)),
                (here, replies) -> Stream.concat(Stream.of(here), replies.values(missing -> {}).stream())
                        .flatMap(Optional::stream)
                        .reduce(InboundStreamState::merge));
    }

    private CompletionStage<Optional<InboundStreamState>> claimFrom(NodeId node, String key) {
        CompletableFuture<Optional<InboundStreamState>> answer = new CompletableFuture<>();
        loop.schedule(() -> answer.complete(Optional.empty()), QUERY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        cluster.rpc()
                .call(node, SUBJECT, key.getBytes(StandardCharsets.UTF_8))
                .thenApplyAsync(reply -> readReply(key, reply), loop)
                .whenComplete((state, failure) -> answer.complete(failure == null ? state : Optional.empty()));
        return answer;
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
                    return reply(key);
                });
    }

    private byte[] reply(String key) {
        InboundStreamState state = replicas.get(key);
        ByteBuf out = Unpooled.buffer();
        refusals.write(key, out);
        out.writeBoolean(state != null);
        if (state != null) {
            out.writeBytes(state.encode());
        }
        return ByteBufUtil.getBytes(out);
    }

    /** Returns the state in a node's reply, and records what that node has refused. */
    private Optional<InboundStreamState> readReply(String key, byte[] reply) {
        ByteBuf in = Unpooled.wrappedBuffer(reply);
        if (reply.length <= Integer.BYTES) {
            return in.isReadable() ? Optional.of(InboundStreamState.ofCount(key, in.readInt())) : Optional.empty();
        }
        refusals.merge(key, in);
        return in.readBoolean() ? Optional.of(InboundStreamState.read(in)) : Optional.empty();
    }
}
