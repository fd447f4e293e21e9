package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult;

final class ClusterRelayProberTest {
    private static KnownRelay relay(int number, String host, int port, String directHost, boolean alive) {
        NodeId node = new NodeId(Integer.toString(number).repeat(16));
        return new KnownRelay(
                new AdvertisedRelayStatus(
                        node, host, port, 0, 0, true, new PortRange(24000, 24999), "", "", 0, directHost, ""),
                "node" + number,
                alive);
    }

    /** Checks a probe of only the first relay. */
    private static Optional<RelayProbeResult> ambiguity(KnownRelay probed, KnownRelay other) {
        return ClusterRelayProber.ambiguity(List.of(probed), List.of(probed, other), Protocol.UDP);
    }

    @Test
    void aRelayWithTheAddressOfAnotherIsNotReportedAsReached() {
        for (boolean alive : List.of(true, false)) {
            RelayProbeResult result = ambiguity(
                            relay(2, "172.17.0.2", 3478, "", alive), relay(1, "172.17.0.2", 3478, "", true))
                    .orElseThrow();
            assertEquals(RelayProbeResult.Outcome.NOTHING_ARRIVED, result.outcome());
            assertTrue(result.message().contains("node2 and node1")
                    && result.message().contains("turn public-ip"));
        }
    }

    @Test
    void relaysThatThePortOrThePrivateAddressTellsApartAreProbed() {
        KnownRelay probed = relay(1, "192.0.2.1", 3478, "", true);
        assertEquals(Optional.empty(), ambiguity(probed, relay(2, "192.0.2.1", 3479, "", true)));
        assertEquals(Optional.empty(), ambiguity(probed, relay(2, "192.0.2.1", 3478, "", false)));
        assertEquals(
                Optional.empty(),
                ambiguity(
                        relay(1, "192.0.2.1", 3478, "10.0.0.1", true), relay(2, "192.0.2.1", 3478, "10.0.0.2", true)));
    }
}
