package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class InboundConnectionsTest {
    private final InboundConnections accepted = new InboundConnections(2, 2);

    @Test
    void closesThePeersOldestConnectionForItsNewest() {
        EmbeddedChannel[] channels = {new EmbeddedChannel(), new EmbeddedChannel(), new EmbeddedChannel()};
        for (EmbeddedChannel channel : channels) {
            assertTrue(accepted.register(channel));
            accepted.authenticated(Mesh.A, channel);
        }
        assertFalse(channels[0].isOpen());
        assertTrue(channels[1].isOpen() && channels[2].isOpen());
        assertEquals(2, accepted.count(Mesh.A));
        accepted.authenticated(Mesh.B, new EmbeddedChannel());
        assertTrue(channels[1].isOpen(), "another peer's connections count for that peer");
    }

    @Test
    void limitsUnauthenticatedConnections() {
        EmbeddedChannel first = new EmbeddedChannel();
        assertTrue(accepted.register(first));
        assertTrue(accepted.register(new EmbeddedChannel()));
        assertFalse(accepted.register(new EmbeddedChannel()));
        accepted.unregister(null, first);
        assertTrue(accepted.register(new EmbeddedChannel()));
    }

    @Test
    void forgetsClosedConnectionsAndClosesRemovedPeers() {
        EmbeddedChannel stays = new EmbeddedChannel();
        EmbeddedChannel leaves = new EmbeddedChannel();
        accepted.authenticated(Mesh.A, stays);
        accepted.authenticated(Mesh.A, leaves);
        accepted.unregister(Mesh.A, leaves);
        assertEquals(1, accepted.count(Mesh.A));
        accepted.close(Mesh.A);
        assertFalse(stays.isOpen());
        assertTrue(leaves.isOpen());
    }
}
