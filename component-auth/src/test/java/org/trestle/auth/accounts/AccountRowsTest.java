package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.sim.LocalTables;

/** Pins the encodings, which every version must read and write. */
final class AccountRowsTest {
    private static final String JID = "alice@trestle.test";
    private static final Instant THEN = Instant.ofEpochMilli(0x0102030405L);
    private static final String KEYS =
            key("00001000", "01", 20) + key("00001388", "0203", 32) + key("00001001", "04", 64);

    private static String key(String iterations, String salt, int octets) {
        String size = String.format("%02x", octets);
        return iterations
                + String.format("%02x", salt.length() / 2)
                + salt
                + size
                + "aa".repeat(octets)
                + size
                + "bb".repeat(octets);
    }

    private static ScramKeys keys() {
        return new ScramKeys(
                key(ScramHash.SHA_1, 4096, 1), key(ScramHash.SHA_256, 5000, 2, 3), key(ScramHash.SHA_512, 4097, 4));
    }

    private static ScramKey key(ScramHash hash, int iterations, int... salt) {
        byte[] octets = new byte[salt.length];
        for (int i = 0; i < salt.length; i++) {
            octets[i] = (byte) salt[i];
        }
        byte[] stored = new byte[hash.octets()];
        byte[] server = new byte[hash.octets()];
        Arrays.fill(stored, (byte) 0xaa);
        Arrays.fill(server, (byte) 0xbb);
        return new ScramKey(hash, octets, iterations, stored, server);
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static Row row(String hex) {
        return new Row("users", JID, HexFormat.of().parseHex(hex), 1);
    }

    private static String stored(LocalTables tables, String table) {
        return hex(Objects.requireNonNull(tables.get(table, JID)).value());
    }

    @Test
    void anAccount() {
        assertEquals("0200" + KEYS, hex(new AccountRow(false, keys()).encode(AccountIdentity.NONE)));
        assertEquals("0201" + KEYS, hex(new AccountRow(true, keys()).encode(AccountIdentity.NONE)));
        AccountRow read = AccountRow.decode(row("0201" + KEYS));
        assertTrue(read.admin());
        assertEquals("0201" + KEYS, hex(read.encode(AccountIdentity.NONE)));
    }

    @Test
    void anAccountWithAnIdentity() {
        String encoded = "04" + "0102030405060709" + "0201" + KEYS;
        assertEquals(encoded, hex(new AccountRow(true, keys()).encode(0x0102030405060709L)));
        assertEquals(0x0102030405060709L, AccountIdentity.of(row(encoded)));
        assertEquals("0201" + KEYS, hex(AccountRow.decode(row(encoded)).encode(AccountIdentity.NONE)));
        assertTrue(AccountRow.lacksKeys(row(hex(new AccountRow(false, ScramKeys.NONE).encode(1)))));
    }

    @Test
    void anUnreadableAccountReportsTheCause() {
        for (String cut : new String[] {"", "02", "0200", "0200" + KEYS.substring(2)}) {
            assertTrue(unreadable(cut).startsWith("account " + JID + " is damaged: "), unreadable(cut));
        }
        assertEquals(
                "account " + JID + " was written by a newer version of this program; update this node",
                unreadable("0500" + KEYS));
        assertEquals(
                "account " + JID + " is damaged: it has trailing bytes after its keys",
                unreadable("0200" + KEYS + "00"));
    }

    private static String unreadable(String hex) {
        return String.valueOf(assertThrows(IllegalStateException.class, () -> AccountRow.decode(row(hex)))
                .getMessage());
    }

    @Test
    void encodesTheAccountStatus() {
        assertEquals("0100", hex(AccountStatus.DEFAULT.encode()));
        assertEquals("0101", hex(new AccountStatus(true, null).encode()));
        assertEquals("01020000000102030405", hex(AccountStatus.guest(THEN).encode()));
        assertEquals(new AccountStatus(true, THEN), AccountStatus.decode(row("01030000000102030405")));
        assertEquals(AccountStatus.DEFAULT, AccountStatus.decode(row("0100")));
        for (String unreadable :
                new String[] {"", "01", "0200", "010000", "010200000001020304", "0102000000010203040506"}) {
            assertEquals(new AccountStatus(true, null), AccountStatus.decode(row(unreadable)), unreadable);
        }
    }

    @Test
    void encodesTheLastSeenTime() {
        LocalTables tables = new LocalTables();
        Change.Builder change = Change.of();
        new LastSeen(THEN, null).write(change, JID);
        tables.commit(change.build());
        assertEquals("0100000001020304058000000000000000", stored(tables, "of-account.last-seen"));
        assertEquals(new LastSeen(THEN, null), LastSeen.of(tables, JID));
        for (String unreadable : new String[] {"", "01", "0200000001020304058000000000000000", "010000000102030405"}) {
            tables.commit(Change.of()
                    .put("of-account.last-seen", JID, HexFormat.of().parseHex(unreadable))
                    .build());
            assertEquals(LastSeen.NEVER, LastSeen.of(tables, JID), unreadable);
        }
    }

    @Test
    void encodesAlternateKeys() {
        LocalTables tables = new LocalTables();
        ScramKeys both = keys().withAlternate(keys());
        tables.commit(
                AlternateScramKeyStore.write(Change.of(), JID, both, tables).build());
        assertEquals("01" + KEYS, stored(tables, "of-account.other-form"));
        ScramKeys other = Objects.requireNonNull(
                AlternateScramKeyStore.with(keys(), tables, JID).alternate());
        assertTrue(other.hasSaltsOf(keys()));
    }
}
