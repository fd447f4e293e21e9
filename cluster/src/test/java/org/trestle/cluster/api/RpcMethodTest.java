package org.trestle.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class RpcMethodTest {
    private static final NodeId NODE = new NodeId("1111111111111111");

    private final Map<String, Function<byte[], CompletionStage<byte[]>>> handlers = new HashMap<>();
    private final List<String> wire = new ArrayList<>();
    private final NodeRpc rpc = new NodeRpc() {
        @Override
        public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
            return Objects.requireNonNull(handlers.get(subject)).apply(request).thenApply(reply -> {
                wire.addAll(List.of(subject, new String(request, UTF_8), new String(reply, UTF_8)));
                return reply;
            });
        }

        @Override
        public void register(String subject, Function<byte[], CompletionStage<byte[]>> handler) {
            handlers.put(subject, handler);
        }
    };

    @Test
    void sendsOnlyTheBytesOfItsCodecs() {
        RpcMethod<String, Integer> length =
                new RpcMethod<>("length", RpcCodec.TEXT, RpcCodec.TEXT.map(String::valueOf, Integer::valueOf));
        length.serve(rpc, text -> CompletableFuture.completedFuture(text.length()));
        assertEquals(5, length.call(rpc, NODE, "Grüße").toCompletableFuture().resultNow());
        assertEquals(List.of("length", "Grüße", "5"), wire);
    }

    @Test
    void aRequestWithoutContentIsEmptyAndMayGrowLater() {
        RpcMethod<RpcCodec.None, String> name = new RpcMethod<>("name", RpcCodec.NONE, RpcCodec.TEXT);
        name.serve(rpc, _ -> CompletableFuture.completedFuture("node1"));
        name.call(rpc, NODE, RpcCodec.None.VALUE);
        rpc.call(NODE, "name", "later".getBytes(UTF_8));
        assertEquals(List.of("name", "", "node1", "name", "later", "node1"), wire);
    }
}
