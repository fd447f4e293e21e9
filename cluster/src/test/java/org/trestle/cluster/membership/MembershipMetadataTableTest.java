package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;

/** Pins the encoding, which every version must read and write. */
final class MembershipMetadataTableTest {
    private static final NodeId NODE = new NodeId("1f00000000000001");
    private static final Instant THEN = Instant.ofEpochMilli(0x0102030405L);

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void anInvitation() {
        MembershipMetadataTable.Invitation open = new MembershipMetadataTable.Invitation("abc", "dd", THEN, null);
        assertEquals("010002646400000001020304050000", hex(open.encode()));
        assertEquals(
                "01000264640000000102030405001031663030303030303030303030303031",
                hex(open.usedBy(NODE).encode()));
        assertEquals(open, MembershipMetadataTable.Invitation.decode("abc", open.encode()));
        assertEquals(
                open.usedBy(NODE),
                MembershipMetadataTable.Invitation.decode(
                        "abc", open.usedBy(NODE).encode()));
    }

    @Test
    void aJoiningNode() {
        MembershipMetadataTable.Joining joining = new MembershipMetadataTable.Joining(
                NODE, "n\u00f6", NodeAddress.parse("192.0.2.1:9", 1), NodeAddress.parse("a.test:8", 1), THEN);
        assertEquals(
                "0100036ec3b6000b3139322e302e322e313a390008612e746573743a380000000102030405", hex(joining.encode()));
        assertEquals(joining, MembershipMetadataTable.Joining.decode(NODE, joining.encode()));
    }

    @Test
    void aNodeThatWasRemoved() {
        MembershipMetadataTable.Removed removed =
                new MembershipMetadataTable.Removed(NODE, "n", THEN, new NodeId("1f00000000000002"));
        assertEquals("0100016e0000000102030405001031663030303030303030303030303032", hex(removed.encode()));
        assertEquals(removed, MembershipMetadataTable.Removed.decode(NODE, removed.encode()));
    }
}
