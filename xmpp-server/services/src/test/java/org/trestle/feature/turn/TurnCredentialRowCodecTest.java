package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** Pins the encoding, which every version must read and write. */
final class TurnCredentialRowCodecTest {
    private static final Instant THEN = Instant.ofEpochSecond(0x01020304L);

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static Row row(String key, String hex) {
        return new Row("turn", key, HexFormat.of().parseHex(hex), 1);
    }

    @Test
    void sharedKeys() {
        TurnRestSharedSecret key = new TurnRestSharedSecret(7, "sixteen letters!", THEN, null);
        String inUse = "010000000700107369787465656e206c657474657273210000000001020304ffffffffffffffff";
        String retired = "010000000700107369787465656e206c6574746572732100000000010203040000000001020304";
        assertEquals(inUse, hex(TurnCredentialRowCodec.encode(key)));
        assertEquals(retired, hex(TurnCredentialRowCodec.encode(key.retired(THEN))));
        assertEquals(key, TurnCredentialRowCodec.key(row("0000000007", inUse)));
        assertEquals(key.retired(THEN), TurnCredentialRowCodec.key(row("0000000007", retired)));
    }

    @Test
    void usersRevocationsAndNumbers() {
        StaticUser user = new StaticUser("bridge", "p\u00e4ss");
        assertEquals("01000570c3a47373", hex(TurnCredentialRowCodec.encode(user)));
        assertEquals(user, TurnCredentialRowCodec.user(row("bridge", "01000570c3a47373")));
        Revocation revocation = new Revocation(3, 2);
        assertEquals("01000000000000000300000002", hex(TurnCredentialRowCodec.encode(revocation)));
        assertEquals(revocation, TurnCredentialRowCodec.revocation(row("alice", "01000000000000000300000002")));
        assertEquals("010000000000000102", hex(TurnCredentialRowCodec.encode(258L)));
        assertEquals(258, TurnCredentialRowCodec.number(row("last", "010000000000000102")));
    }

    @Test
    void relays() {
        NodeId node = new NodeId("1f00000000000001");
        AdvertisedRelayStatus relay = new AdvertisedRelayStatus(
                node, "h", 3478, 5349, 443, true, new PortRange(40000, 40999), "c", "t", 12, "10.0.0.1", "");
        String bytes = "0100016800000d96000014e5010000000c000001bb00009c400000a027000163000174";
        String withDirectHost = bytes + "000831302e302e302e31";
        assertEquals(withDirectHost, hex(TurnCredentialRowCodec.encode(relay)));
        assertEquals(relay, TurnCredentialRowCodec.relay(row(node.value(), withDirectHost)));
        assertEquals(
                new AdvertisedRelayStatus(node, "h", 3478, 5349, 443, true, relay.relayPorts(), "c", "t", 12, "", ""),
                TurnCredentialRowCodec.relay(row(node.value(), bytes)),
                "a row of the last release");
    }

    @Test
    void newerOrDamagedRowsAreSkipped() {
        for (String unreadable : new String[] {"", "01", "0100", "010005", "02000161"}) {
            assertNull(TurnCredentialRowCodec.user(row("bridge", unreadable)), unreadable);
        }
    }
}
