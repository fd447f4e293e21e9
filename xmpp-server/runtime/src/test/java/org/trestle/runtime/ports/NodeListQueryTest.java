package org.trestle.runtime.ports;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.runtime.query.TestMembers;

final class NodeListQueryTest {
    @Test
    void listsAServerWhoseNameAWitnessShares() {
        NodeListQuery query = new NodeListQuery(
                        TestMembers.withWitnessOfSameName(new NodeId("1111111111111111"), new FakeNodeRpc(Map.of())))
                .serve(
                        new NodeAddress("10.61.7.1", 6000),
                        () -> CompletableFuture.completedFuture(List.of("AB:CD")),
                        () -> null);
        var node = query.query().toCompletableFuture().resultNow().nodes().getFirst();
        assertEquals(6000, node.componentPort());
        assertEquals(List.of("AB:CD"), node.fingerprints());
    }
}
