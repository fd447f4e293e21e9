package org.trestle.store.replica;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.StoreException;
import org.trestle.store.StoreException.Reason;
import org.trestle.store.codec.QueryCodec;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.sqlite.OperationBatch;
import org.trestle.store.sqlite.SequenceGap;

/**
 * The RPCs between the nodes' stores: forwarded reads, batches of missed operations, and health queries. Each request
 * identifies the sequence of operations (its history ID) and the last operation that the reply must reflect. The
 * receiving node never forwards a request.
 */
final class StoreRpc {
    private static final String QUERY = "store-query";
    private static final String READ = "store-read";
    private static final String COPY = "store-copy";
    private static final String HEALTH = "store-health";

    private static final int COPY_BATCH_BYTES = 256 << 10;
    private static final int OK = 0;
    private static final int NOT_FOUND = 1;
    private static final int UNAVAILABLE = 2;

    private final Cluster cluster;
    private final StoreWorker worker;
    private final AtomicInteger rotation = new AtomicInteger();

    StoreRpc(Cluster cluster, StoreWorker worker) {
        this.cluster = cluster;
        this.worker = worker;
        serve(
                QUERY,
                in -> {
                    ArchiveQuery query = QueryCodec.readArchiveQuery(in);
                    return copy -> copy.completeEngine().query(query);
                },
                QueryCodec::writeArchivePage);
        serve(
                READ,
                in -> {
                    KeyValueQuery query = QueryCodec.readKeyQuery(in);
                    return copy -> copy.completeEngine().read(query);
                },
                QueryCodec::writeKeyedPage);
        serve(
                COPY,
                in -> {
                    long after = in.number();
                    long through = in.number();
                    return copy -> copy.engine().scan(after, through, COPY_BATCH_BYTES);
                },
                StoreRpc::writeBatch);
        cluster.rpc()
                .register(
                        HEALTH,
                        request -> healthAt(new StoreDecoder(request)).thenApply(health -> {
                            StoreEncoder out = new StoreEncoder(64);
                            health.write(out);
                            return out.toBytes();
                        }));
    }

    /**
     * Answers another node's health query. This replica is reported as complete only if it has also reached the last
     * operation that the asking node has applied.
     */
    private CompletionStage<StoreHealth> healthAt(StoreDecoder request) {
        if (!request.flag()) {
            return CompletableFuture.completedFuture(worker.health());
        }
        return worker.submit(request.number(), request.number(), copy -> true).handle((reached, failure) -> {
            StoreHealth health = worker.health();
            return failure == null || !health.isComplete()
                    ? health
                    : new StoreHealth(
                            StoreHealth.State.CATCHING_UP,
                            health.writable(),
                            0,
                            health.usedBytes(),
                            health.freeBytes(),
                            null);
        });
    }

    private <T> void serve(
            String subject, Function<StoreDecoder, StoreTask<T>> parser, BiConsumer<StoreEncoder, T> writer) {
        cluster.rpc().register(subject, request -> {
            StoreDecoder in = new StoreDecoder(request);
            return worker.submit(in.number(), in.number(), parser.apply(in)).handle((result, failure) -> {
                StoreEncoder out = new StoreEncoder(4_096);
                if (failure == null) {
                    writer.accept(out.number(OK), result);
                } else {
                    out.number(isNotFound(failure) ? NOT_FOUND : UNAVAILABLE);
                }
                return out.toBytes();
            });
        });
    }

    static boolean isNotFound(Throwable failure) {
        return FailureCauses.cause(failure) instanceof StoreException known && known.reason() == Reason.NOT_FOUND;
    }

    CompletionStage<ArchivePage> query(LatestStoreWritePosition head, ArchiveQuery query) {
        return askAny(
                QUERY,
                head.history(),
                head.sequence(),
                out -> QueryCodec.writeArchiveQuery(out, query),
                QueryCodec::readArchivePage);
    }

    CompletionStage<KeyValueQueryResult> read(LatestStoreWritePosition head, KeyValueQuery query) {
        return askAny(
                READ,
                head.history(),
                head.sequence(),
                out -> QueryCodec.writeKeyQuery(out, query),
                QueryCodec::readKeyedPage);
    }

    /**
     * Fetches missed operations from any node that has them. The result is one batch, which starts at the beginning of
     * {@code gap} and may not cover all of it.
     */
    CompletionStage<OperationBatch> copy(long history, SequenceGap gap) {
        return askAny(
                COPY,
                history,
                gap.through(),
                out -> out.number(gap.after()).number(gap.through()),
                StoreRpc::readBatch);
    }

    CompletionStage<StoreHealth> health(NodeId node, @Nullable LatestStoreWritePosition head) {
        StoreEncoder request = new StoreEncoder(32).flag(head != null);
        if (head != null) {
            request.number(head.history()).number(head.sequence());
        }
        return cluster.rpc()
                .call(node, HEALTH, request.toBytes())
                .thenApply(reply -> StoreHealth.read(new StoreDecoder(reply)));
    }

    /**
     * Returns the other members that are up. The list is rotated on each call, to spread requests across the members.
     */
    List<NodeId> peers() {
        List<NodeId> peers = new ArrayList<>(cluster.members().otherServersUp());
        Collections.rotate(peers, rotation.incrementAndGet());
        return peers;
    }

    private <T> CompletionStage<T> askAny(
            String subject,
            long history,
            long sequence,
            Consumer<StoreEncoder> body,
            Function<StoreDecoder, T> parser) {
        StoreEncoder out = new StoreEncoder(256).number(history).number(sequence);
        body.accept(out);
        byte[] request = out.toBytes();
        CompletionStage<T> result = CompletableFuture.failedFuture(noCopy());
        for (NodeId peer : peers()) {
            result = result.exceptionallyCompose(failure -> isNotFound(failure)
                    ? CompletableFuture.failedFuture(failure)
                    : cluster.rpc().callBulk(peer, subject, request).thenApply(reply -> parse(reply, parser)));
        }
        return result.exceptionallyCompose(
                failure -> CompletableFuture.failedFuture(isNotFound(failure) ? failure : noCopy()));
    }

    private static <T> T parse(byte[] reply, Function<StoreDecoder, T> parser) {
        StoreDecoder in = new StoreDecoder(reply);
        long status = in.number();
        if (status != OK) {
            throw status == NOT_FOUND ? StoreException.unknownId() : noCopy();
        }
        return parser.apply(in);
    }

    static StoreException noCopy() {
        return new StoreException(Reason.UNAVAILABLE, "no reachable node has a complete copy of the stored data");
    }

    private static void writeBatch(StoreEncoder out, OperationBatch batch) {
        out.list(
                        batch.operations(),
                        operation -> out.number(operation.sequence())
                                .number(operation.time())
                                .bytes(operation.body()))
                .number(batch.through())
                .number(batch.head())
                .number(batch.forgottenThrough());
    }

    private static OperationBatch readBatch(StoreDecoder in) {
        return new OperationBatch(
                in.list(() -> new SequencedOperation(in.number(), in.number(), in.bytes())),
                in.number(),
                in.number(),
                in.number());
    }
}
