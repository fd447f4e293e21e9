package org.trestle.feature.muc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class RoomConfigTest {
    private static RoomConfig read(byte[] bytes) throws IOException {
        return RoomConfig.read(new DataInputStream(new ByteArrayInputStream(bytes)));
    }

    /** Returns a row of the last release, in which invitations are on. */
    private static byte[] released(boolean membersOnly) {
        return HexFormat.of()
                .parseHex("000000000000" + "0101" + (membersOnly ? "01" : "00") + "00000100" + "0000" + "00000000"
                        + "00000014");
    }

    @Test
    void anUpgradeDoesNotLetTheMembersOfAMembersOnlyRoomInvite() throws IOException {
        assertFalse(read(released(true)).allowInvites());
        assertTrue(read(released(false)).allowInvites());
    }

    @Test
    void anOwnersDecisionToLetMembersInviteIsStored() throws IOException {
        RoomConfig config = new RoomConfig("", "", "", true, true, true, false, false, true, false, "", 0, 20);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        config.write(new DataOutputStream(bytes));
        assertEquals(config, read(bytes.toByteArray()));
    }
}
