package org.trestle.runtime.query;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.operations.sessions.FakeNodeRpc;

final class RpcEndpointTest {
    private static final NodeId FIRST = new NodeId("1111111111111111");
    private static final NodeId SECOND = new NodeId("2222222222222222");
    private static final NodeId THIRD = new NodeId("3333333333333333");

    private static final RpcMethod<RpcCodec.None, String> KEY = new RpcMethod<>("key", RpcCodec.NONE, RpcCodec.TEXT);

    private static RpcEndpoint<RpcCodec.None, String> answering(NodeId self, FakeNodeRpc questions, String answer) {
        RpcEndpoint<RpcCodec.None, String> everyone =
                new RpcEndpoint<>(TestMembers.named(number -> "debian", self, questions, FIRST, SECOND, THIRD), KEY);
        everyone.serve(() -> answer);
        return everyone;
    }

    @Test
    void distinguishesHostsWithTheSameName() {
        FakeNodeRpc second = new FakeNodeRpc(Map.of());
        answering(SECOND, second, "two");
        List<String> silent = new ArrayList<>();
        Map<String, String> answers = answering(FIRST, new FakeNodeRpc(Map.of(SECOND, second)), "one")
                .askServers(RpcCodec.None.VALUE)
                .toCompletableFuture()
                .join()
                .byName(silent::add);
        assertEquals(Map.of("debian-1111111111111111", "one", "debian-2222222222222222", "two"), answers);
        assertEquals(List.of("debian-3333333333333333"), silent);
    }
}
