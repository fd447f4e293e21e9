package org.trestle.feature.muc.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.Jid;

final class OccupantTest {
    @Test
    void aDecodedOccupantSharesItsPresenceWithItsRow() {
        byte[] presence = "<show>away</show>".getBytes(UTF_8);
        byte[] value = new Occupant(
                        "ann", true, Jid.of("ann@example.com/a"), "session", Role.PARTICIPANT, presence, 0, 42)
                .encode();

        Occupant decoded = Occupant.decode("ann", new Row(Occupant.TABLE, "room@example.com/ann", value, 7));

        assertSame(value, decoded.content().array());
        assertArrayEquals(presence, decoded.presence());
        assertEquals(42, decoded.identity());
        assertArrayEquals(value, decoded.encode());
    }
}
