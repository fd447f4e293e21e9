package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;

/** Pins the encoding, which every version must read and write. */
final class MembershipRowsTest {
    private static final NodeId NODE = new NodeId("1f00000000000001");
    private static final Instant THEN = Instant.ofEpochMilli(0x0102030405L);

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void anInvitation() {
        MembershipRows.Invitation open = new MembershipRows.Invitation("abc", "dd", THEN, null);
        assertEquals("010002646400000001020304050000", hex(open.encode()));
        assertEquals(
                "01000264640000000102030405001031663030303030303030303030303031",
                hex(open.usedBy(NODE).encode()));
        assertEquals(open, MembershipRows.Invitation.decode("abc", open.encode()));
        assertEquals(
                open.usedBy(NODE),
                MembershipRows.Invitation.decode("abc", open.usedBy(NODE).encode()));
    }

    @Test
    void aJoiningNode() {
        MembershipRows.Joining joining = new MembershipRows.Joining(
                NODE, "n\u00f6", NodeAddress.parse("192.0.2.1:9", 1), NodeAddress.parse("a.test:8", 1), THEN);
        assertEquals(
                "0100036ec3b6000b3139322e302e322e313a390008612e746573743a380000000102030405", hex(joining.encode()));
        assertEquals(joining, MembershipRows.Joining.decode(NODE, joining.encode()));
    }

    @Test
    void aNodeThatWasRemoved() {
        MembershipRows.Removed removed = new MembershipRows.Removed(NODE, "n", THEN, new NodeId("1f00000000000002"));
        assertEquals("0100016e0000000102030405001031663030303030303030303030303032", hex(removed.encode()));
        assertEquals(removed, MembershipRows.Removed.decode(NODE, removed.encode()));
    }
}
