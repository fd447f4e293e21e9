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
                Map.of(
                        B, new HostReport(List.of("192.0.2.10", "192.0.2.9"), List.of(), true, true),
                        C, new HostReport(List.of("192.0.2.3", "2001:db8::3"), List.of(), true, true)),
                List.of());
        assertEquals(
                Map.of(A, List.of("192.0.2.9"), B, List.of("192.0.2.10"), C, List.of("192.0.2.3")),
                addresses.oneForEach(NODES));
    }

    @Test
    void addressesOfBothVersionsAreAssignedEvenWhileNoHostHasThem() {
        FloatingAddresses addresses =
                new FloatingAddresses(Map.of(), List.of("2001:db8::2", "192.0.2.2", "192.0.2.1", "2001:db8::1"));
        assertEquals(
                Map.of(A, List.of("192.0.2.1", "2001:db8::1"), B, List.of("192.0.2.2", "2001:db8::2")),
                addresses.oneForEach(List.of(A, B)));
    }

    @Test
    void aSingleAddressIsAssignedToNoNode() {
        assertEquals(Map.of(), new FloatingAddresses(Map.of(), List.of("192.0.2.10")).oneForEach(NODES));
        assertEquals(Map.of(), FloatingAddresses.NONE.oneForEach(NODES));
    }
}
