package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;

final class ReplicaFetchBatcherTest implements NodeRpc {
    private static final NodeId STANDBY = new NodeId("0000000000000001");

    private final List<CompletableFuture<byte[]>> calls = new ArrayList<>();
    private final MigratedSessionStateCache states =
            new MigratedSessionStateCache(new SimTimers(), Duration.ofSeconds(30), 0);
    private Function<byte[], CompletionStage<byte[]>> handler = request -> new CompletableFuture<>();
    private final ReplicaFetchBatcher batcher = new ReplicaFetchBatcher(this, states);

    @Override
    public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
        CompletableFuture<byte[]> answer = handler.apply(request).toCompletableFuture();
        calls.add(answer);
        return answer;
    }

    @Override
    public void register(String subject, Function<byte[], CompletionStage<byte[]>> registered) {
        handler = registered;
    }

    private List<CompletableFuture<byte[]>> fetch(int sessions) {
        return IntStream.range(0, sessions)
                .mapToObj(i -> batcher.fetch(STANDBY, "move " + i).toCompletableFuture())
                .toList();
    }

    @Test
    void manySessionsNeedFewRequests() {
        List<CompletableFuture<byte[]>> fetched = fetch(1 + 2 * ReplicaFetchBatcher.MAX_BATCH_SESSIONS);
        for (int i = 0; i < fetched.size(); i++) {
            states.state("move " + i).complete(new byte[] {(byte) i});
        }
        for (int i = 0; i < fetched.size(); i++) {
            assertArrayEquals(new byte[] {(byte) i}, fetched.get(i).getNow(null));
        }
        assertEquals(3, calls.size());
    }

    @Test
    void aLargeOrMissingStateFailsAloneAndTheLargeOneStaysAvailable() {
        List<CompletableFuture<byte[]>> fetched = fetch(4);
        byte[] large = new byte[ReplicaFetchBatcher.MAX_BATCH_BYTES + 1];
        states.state("move 0").complete(new byte[1]);
        states.state("move 1").complete(large);
        states.state("move 2").completeExceptionally(new IllegalStateException("unknown"));
        states.state("move 3").complete(new byte[1]);

        assertEquals(
                List.of(false, true, true, false),
                fetched.stream()
                        .map(CompletableFuture::isCompletedExceptionally)
                        .toList());
        assertArrayEquals(large, states.state("move 1").getNow(null));
    }

    @Test
    void aFailedRequestReleasesAllWaitingSessions() {
        List<CompletableFuture<byte[]>> fetched = fetch(3);
        calls.get(0).completeExceptionally(new IllegalStateException("timed out"));
        assertTrue(fetched.stream().allMatch(CompletableFuture::isCompletedExceptionally));

        states.state("move 0").complete(new byte[1]);
        assertArrayEquals(new byte[1], fetch(1).get(0).getNow(null));
    }
}
