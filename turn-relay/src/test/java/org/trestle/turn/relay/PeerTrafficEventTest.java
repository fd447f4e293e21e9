package org.trestle.turn.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.TransportAddress;

final class PeerTrafficEventTest {
    private final SimRelay sim = new SimRelay();

    @Test
    void onlyTheFirstPermittedPacketAfterEachRefreshIsReported() {
        SimTurnClient client = sim.client();
        TransportAddress peer = SimRelay.address("9.9.9.9", 9);
        int port = client.allocate().relayedPort();
        sim.fromPeer(port, peer, new byte[10]);
        assertEquals(List.of(), sim.activePeers);

        client.permit(peer);
        sim.fromPeer(port, peer, new byte[10]);
        sim.fromPeer(port, peer, new byte[10]);
        assertEquals(List.of("9.9.9.9"), sim.activePeers);

        client.permit(peer);
        sim.fromPeer(port, peer, new byte[10]);
        assertEquals(List.of("9.9.9.9", "9.9.9.9"), sim.activePeers);
    }
}
