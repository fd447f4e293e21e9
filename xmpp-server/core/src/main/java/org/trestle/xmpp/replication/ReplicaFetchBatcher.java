package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;

/**
 * Fetches the replicas of many sessions from the standby of a failed node with few RPCs. One request per standby is in flight, and
 * the moves that are applied meanwhile form the next one. A batch is only a shortcut: the caller fetches a replica by itself if
 * the batch fails or omits it. Thread-safe.
 */
final class ReplicaFetchBatcher {
    static final int MAX_BATCH_SESSIONS = 128;
    static final int MAX_BATCH_BYTES = 256 << 10;

    private static final String SUBJECT = "session-copies";
    private static final String SEPARATOR = "\n";
    private static final int OMITTED = -1;

    private record Request(String moveId, CompletableFuture<byte[]> state) {}

    private final NodeRpc rpc;
    private final MigratedSessionStateCache transfers;

    /** The waiting requests of each node that has a batch in flight. Guarded by itself. */
    private final Map<NodeId, Deque<Request>> queues = new HashMap<>();

    /** @param transfers the states with which this node answers the batches of other nodes */
    ReplicaFetchBatcher(NodeRpc rpc, MigratedSessionStateCache transfers) {
        this.rpc = rpc;
        this.transfers = transfers;
        rpc.register(SUBJECT, this::answer);
    }

    /** Returns the encoded state of a move, or fails if it must be fetched by itself. */
    CompletionStage<byte[]> fetch(NodeId node, String moveId) {
        Request request = new Request(moveId, new CompletableFuture<>());
        synchronized (queues) {
            Deque<Request> queue = queues.putIfAbsent(node, new ArrayDeque<>());
            if (queue != null) {
                queue.add(request);
                return request.state;
            }
        }
        send(node, List.of(request));
        return request.state;
    }

    private void send(NodeId node, List<Request> batch) {
        String moveIds = batch.stream().map(Request::moveId).collect(Collectors.joining(SEPARATOR));
        rpc.call(node, SUBJECT, moveIds.getBytes(StandardCharsets.UTF_8))
                .thenAccept(answer -> complete(batch, ByteBuffer.wrap(answer)))
                .whenComplete((done, failure) -> {
                    List<Request> next = takeNext(node, failure);
                    if (failure != null) {
                        // The waiting requests fail too, because each further batch could take as long to time out.
                        batch.forEach(request -> request.state.completeExceptionally(failure));
                        next.forEach(request -> request.state.completeExceptionally(failure));
                    } else if (!next.isEmpty()) {
                        send(node, next);
                    }
                });
    }

    /** Removes the next batch from a node's queue, or all requests after a failure. */
    private List<Request> takeNext(NodeId node, @Nullable Throwable failure) {
        synchronized (queues) {
            Deque<Request> queue = queues.getOrDefault(node, new ArrayDeque<>());
            List<Request> next = new ArrayList<>();
            while (!queue.isEmpty() && (failure != null || next.size() < MAX_BATCH_SESSIONS)) {
                next.add(queue.remove());
            }
            if (next.isEmpty() || failure != null) {
                queues.remove(node);
            }
            return next;
        }
    }

    private static void complete(List<Request> batch, ByteBuffer answer) {
        for (Request request : batch) {
            int length = answer.getInt();
            if (length == OMITTED) {
                request.state.completeExceptionally(new IllegalStateException("the batch omits this session"));
            } else {
                byte[] state = new byte[length];
                answer.get(state);
                request.state.complete(state);
            }
        }
    }

    /** Answers with the length and the bytes of each state, and omits those that are unavailable or do not fit. */
    private CompletionStage<byte[]> answer(byte[] request) {
        List<Request> batch = new String(request, StandardCharsets.UTF_8)
                .lines()
                .map(moveId -> new Request(moveId, transfers.state(moveId)))
                .toList();
        return CompletableFuture.allOf(batch.stream().map(Request::state).toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> {
                    ByteBuf out = Unpooled.buffer();
                    for (Request each : batch) {
                        byte[] state = each.state.isCompletedExceptionally() ? null : each.state.getNow(null);
                        if (state == null || out.writerIndex() + state.length > MAX_BATCH_BYTES) {
                            out.writeInt(OMITTED);
                        } else {
                            out.writeInt(state.length).writeBytes(state);
                            transfers.fetched(each.moveId, state.length);
                        }
                    }
                    return ByteBufUtil.getBytes(out);
                });
    }
}
