package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.NodeId;

final class StandbyRingTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5})
    void everyLayoutIsAsEvenAsItsSitesAllow(int size) {
        List<NodeId> nodes = IntStream.range(0, size)
                .mapToObj(i -> new NodeId("%016x".formatted(i)))
                .toList();
        for (int layout = 0; layout < Math.pow(size, size); layout++) {
            String sites =
                    Integer.toString(layout + (int) Math.pow(size, size), size).substring(1);
            BiPredicate<NodeId, NodeId> shareSite =
                    (one, other) -> sites.charAt(nodes.indexOf(one)) == sites.charAt(nodes.indexOf(other));
            int largest = nodes.stream()
                    .mapToInt(one -> (int) nodes.stream()
                            .filter(other -> shareSite.test(one, other))
                            .count())
                    .max()
                    .orElseThrow();
            Map<NodeId, Integer> load = new HashMap<>();
            for (NodeId node : nodes) {
                NodeId standby = StandbyRing.standbyOf(node, nodes, shareSite);
                assertNotEquals(node, standby, sites);
                assertEquals(largest == size, shareSite.test(node, standby), sites);
                load.merge(standby, 1, Integer::sum);
            }
            int unavoidable = largest == size ? 1 : (int) Math.ceil((double) largest / (size - largest));
            assertEquals(unavoidable, Collections.max(load.values()), sites);
        }
    }
}
