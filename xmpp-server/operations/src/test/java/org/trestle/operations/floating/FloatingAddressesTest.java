package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;

final class FloatingAddressesTest {
    private static final NodeId A = new NodeId("000000000000000a");
    private static final NodeId B = new NodeId("000000000000000b");
    private static final NodeId C = new NodeId("000000000000000c");
    private static final List<NodeId> NODES = List.of(A, B, C);

    @Test
    void eachNodeGetsAnAddressAlsoWhileOneHostHasTwo() {
        FloatingAddresses addresses = new FloatingAddresses(
                Map.of(B, List.of("192.0.2.10", "192.0.2.9"), C, List.of("192.0.2.3", "2001:db8::3")));
        Map<NodeId, String> assigned = addresses.oneForEach(NODES);
        assertEquals(Map.of(A, "192.0.2.9", B, "192.0.2.10", C, "192.0.2.3"), assigned);
        assertEquals(List.of("2001:db8::3"), addresses.except(assigned.values()));
    }

    @Test
    void aSingleAddressIsAssignedToNoNode() {
        assertEquals(Map.of(), new FloatingAddresses(Map.of(B, List.of("192.0.2.10"))).oneForEach(NODES));
        assertEquals(Map.of(), FloatingAddresses.NONE.oneForEach(NODES));
    }
}
