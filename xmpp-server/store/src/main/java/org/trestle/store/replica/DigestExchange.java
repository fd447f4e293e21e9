package org.trestle.store.replica;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.sqlite.ContentInspector.Depth;
import org.trestle.store.sqlite.DigestRange;
import org.trestle.store.sqlite.StructureInspector.Cursor;

/**
 * The RPCs with which the nodes collect each other's digests, and make each other inspect their files. The methods that
 * call other nodes block. Thread-safe.
 */
final class DigestExchange {

    private static final Logger LOG = LoggerFactory.getLogger(DigestExchange.class);
    private static final String DIGEST = "store-digest";
    private static final String PROBED = "store-probed-digest";
    private static final String INSPECT = "store-inspect";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The digests of one range. Those of other nodes are equal to {@code own}, or are from the same log position. */
    record Digests(ReplicaDigest own, Map<NodeId, ReplicaDigest> peers) {}

    private final Cluster cluster;
    private final Store store;
    private final StoreWorker worker;

    DigestExchange(Cluster cluster, Store store, StoreWorker worker) {
        this.cluster = cluster;
        this.store = store;
        this.worker = worker;
        serve(DIGEST, in -> {
            DigestRange range = DigestRange.read(in);
            Depth depth = in.hasMore() && in.flag() ? Depth.RECORDS : Depth.RECORDS_AND_INDEXES;
            return copy -> encode(copy.digest(range, depth));
        });
        serve(PROBED, in -> {
            long id = in.number();
            return copy -> encode(copy.probedDigest(id));
        });
        serve(INSPECT, in -> {
            Cursor cursor = Cursor.read(in);
            return copy -> {
                Optional<Cursor> next = copy.completeEngine().structure().step(cursor);
                StoreEncoder out = new StoreEncoder(64).flag(next.isPresent());
                return next.map(position -> position.write(out)).orElse(out).toBytes();
            };
        });
    }

    /** Registers a handler. An empty reply means that the replica cannot answer. */
    private void serve(String subject, Function<StoreDecoder, StoreTask<byte[]>> parser) {
        cluster.rpc().register(subject, request -> {
            StoreDecoder in = new StoreDecoder(request);
            return worker.submit(in.number(), in.number(), parser.apply(in)).exceptionally(failure -> new byte[0]);
        });
    }

    private static byte[] encode(ReplicaDigest digest) {
        StoreEncoder out = new StoreEncoder(48);
        digest.write(out);
        return out.toBytes();
    }

    /**
     * Returns the digests of this node and of those peers that can answer. It first asks each node for its current
     * digest, which costs no log entry and suffices unless the range is changing. If digests from different log
     * positions differ, it commits a {@link DigestProbe}.
     */
    Digests collect(long history, DigestRange range, Depth ownDepth, Depth peerDepth, Collection<NodeId> peers) {
        LatestStoreWritePosition received = worker.received();
        long position = received != null && received.history() == history ? received.sequence() : 0;
        CompletionStage<ReplicaDigest> local = worker.submit(history, 0, copy -> copy.digest(range, ownDepth));
        Map<NodeId, ReplicaDigest> answers =
                ask(peers, DIGEST, range.write(request(history, position)).flag(peerDepth == Depth.RECORDS));
        ReplicaDigest own = await(local);
        if (answers.values().stream().allMatch(answer -> isComparable(own, answer))) {
            return new Digests(own, answers);
        }
        Digests probed = cluster.serving() ? probe(history, range, answers.keySet()) : null;
        if (probed != null) {
            return probed;
        }
        answers.values().removeIf(answer -> !isComparable(own, answer));
        return new Digests(own, answers);
    }

    private static boolean isComparable(ReplicaDigest own, ReplicaDigest other) {
        return own.position() == other.position() || own.digest().equals(other.digest());
    }

    private @Nullable Digests probe(long history, DigestRange range, Collection<NodeId> peers) {
        DigestProbe probe = new DigestProbe(ThreadLocalRandom.current().nextLong(), range);
        try {
            await(store.write().add(probe.toOperation()).commit());
            ReplicaDigest own = await(worker.submit(history, 0, copy -> copy.probedDigest(probe.id())));
            Map<NodeId, ReplicaDigest> answers =
                    ask(peers, PROBED, request(history, own.position()).number(probe.id()));
            answers.values().removeIf(answer -> !isComparable(own, answer));
            return new Digests(own, answers);
        } catch (StoreException failure) {
            LOG.debug("cannot compare digests at one log position", failure);
            return null;
        }
    }

    private Map<NodeId, ReplicaDigest> ask(Collection<NodeId> peers, String subject, StoreEncoder request) {
        Map<NodeId, ReplicaDigest> answers = new HashMap<>();
        // The caller finds a peer without an answer missing from the result, and does not count it as compared.
        await(MemberQuery.otherServers(cluster.members())
                        .only(peers::contains)
                        .ask(peer -> cluster.rpc().callBulk(peer, subject, request.toBytes())))
                .answers(missing -> LOG.debug("no digest from {}: {}", missing.name(), missing.reason()))
                .stream()
                .filter(answer -> answer.value().length > 0)
                .forEach(answer -> answers.put(answer.id(), ReplicaDigest.read(new StoreDecoder(answer.value()))));
        return answers;
    }

    /**
     * Makes a peer inspect the structure of its file, so that it marks itself as damaged if it has lost rows.
     *
     * @param pause runs between the steps
     * @return whether the peer has inspected its whole file without a failure
     */
    boolean inspect(long history, NodeId peer, Runnable pause) {
        for (Cursor cursor = Cursor.START; cursor != null; pause.run()) {
            byte[] reply = await(call(peer, INSPECT, cursor.write(request(history, 0))));
            if (reply.length == 0) {
                return false;
            }
            StoreDecoder in = new StoreDecoder(reply);
            cursor = in.flag() ? Cursor.read(in) : null;
        }
        return true;
    }

    private CompletionStage<byte[]> call(NodeId peer, String subject, StoreEncoder request) {
        return cluster.rpc().callBulk(peer, subject, request.toBytes()).exceptionally(unreachable -> new byte[0]);
    }

    private static StoreEncoder request(long history, long sequence) {
        return new StoreEncoder(96).number(history).number(sequence);
    }

    /** Waits for a result, and reports every failure as a {@link StoreException}. */
    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException failure) {
            throw FailureCauses.cause(failure) instanceof StoreException known
                    ? known
                    : new StoreException(StoreException.Reason.UNAVAILABLE, FailureCauses.describe(failure));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the node is stopping");
        }
    }
}
