package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.muc.maintenance.RoomBackup;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.operations.backup.TestBackup;

/** What a backup brings back, according to the declarations of the tables. */
@Tag("slow")
final class BackupCoverageTest {
    private static final String GUEST = "guest-1@example.com";
    private static final String ROOM = "cb1.example.com board";
    private static final List<String> GUEST_TABLES = List.of("of-account.guest-bridge", "of-account.guest-admission");

    private final BackupTerminal terminal = new BackupTerminal();
    private FakeNode node;
    private FakeNode spare;

    @BeforeEach
    void start(@TempDir Path data) throws IOException {
        node = new FakeNode(data.resolve("node"));
        spare = new FakeNode(data.resolve("spare"));
        run(node, 0, "xmpp domain example.com");
        run(node, 0, "xmpp callbridge add cb1");
    }

    private String run(FakeNode on, int exit, String line) throws IOException {
        return terminal.run(on.commands(), exit, line);
    }

    private void put(String table, String key, int value) {
        node.tables.commit(
                Change.of().put(table, key, new byte[] {(byte) value}).build());
    }

    private void delete(String table, String key) {
        node.tables.commit(Change.of().delete(table, key).build());
    }

    private static List<String> keys(FakeNode on, String table) {
        return on.tables.rows(table).stream().map(Row::key).toList();
    }

    private void addPool() {
        put("callbridge-pools", "cb1", 1);
        put("bridge-homes", ROOM, 1);
        put("bridge-placements", ROOM, 1);
    }

    private void addGuest() {
        node.accounts().add(GUEST, "a password", false).toCompletableFuture().join();
        node.accounts()
                .expireAt(GUEST, Instant.now().plus(Duration.ofDays(1)))
                .toCompletableFuture()
                .join();
        GUEST_TABLES.forEach(table -> put(table, GUEST, 1));
    }

    /** {@code RoomRollbackTest} and {@code PoolRestoreTest} cover the tables whose rows must be valid. */
    @Test
    void aTableIsRestoredUnlessItsDeclarationSaysWhyNot() throws Exception {
        TableCatalog catalog = Capabilities.catalog();
        LocalTables original = new LocalTables(catalog);
        LocalTables restored = new LocalTables(catalog);
        List<String> tables = catalog.names().stream()
                .filter(table -> !RoomBackup.isRoomTable(table) && !table.equals("bridge-calls"))
                .toList();
        // The row of each table has the name of the pool, which makes it an address of that pool too.
        tables.forEach(table ->
                original.commit(Change.of().put(table, "cb1", new byte[1]).build()));

        new TestBackup(original).apply(restored, false);

        for (String table : tables) {
            assertNotNull(original.get(table, "cb1"), table);
            assertEquals(catalog.omissionReason(table) == null, restored.get(table, "cb1") != null, table);
        }
    }

    @Test
    void aRestoredPoolHasItsAddressesButNoParticipants() throws IOException {
        addPool();
        put("bridge-calls", ROOM + " ann@example.com/my desk", 1);
        put("bridge-homes", "removed.example.com board", 1);
        run(node, 0, "backup snapshot night");

        assertFalse(run(spare, 0, "backup restore night").contains("lacks"));

        assertEquals(List.of(ROOM), keys(spare, "bridge-homes"));
        assertEquals(List.of(ROOM), keys(spare, "bridge-placements"));
        assertEquals(List.of(), keys(spare, "bridge-calls"));
    }

    @Test
    void aGuestReturnsOnlyWithItsConfinement() throws IOException {
        addGuest();
        run(node, 0, "backup snapshot night");
        node.accounts().del(GUEST).toCompletableFuture().join();
        new DeletedAccountTombstones(node.tables)
                .cleanAll()
                .toCompletableFuture()
                .join();
        assertEquals(List.of(), keys(node, GUEST_TABLES.get(0)));

        run(spare, 0, "backup restore night");
        run(node, 0, "backup rollback night --force");

        for (FakeNode each : List.of(node, spare)) {
            assertTrue(each.accounts().exists(GUEST));
            GUEST_TABLES.forEach(table -> assertEquals(List.of(GUEST), keys(each, table)));
        }
    }

    @Test
    void aRollbackLeavesTheRoomsOfAPoolWhereTheyAre() throws IOException {
        addPool();
        run(node, 0, "backup snapshot night");
        put("bridge-homes", ROOM, 2);
        put("bridge-homes", "cb1.example.com newer", 1);
        delete("bridge-placements", ROOM);
        run(node, 0, "xmpp callbridge add cb2");

        run(node, 0, "backup rollback night --force");

        assertEquals(List.of(ROOM, "cb1.example.com newer"), keys(node, "bridge-homes"));
        assertEquals(2, node.tables.get("bridge-homes", ROOM).value()[0]);
        assertEquals(List.of(), keys(node, "bridge-placements"));
    }

    @Test
    void aRollbackWarnsBeforeItEndsAPoolAndBringsBackTheHomesWithIt() throws IOException {
        run(node, 0, "backup snapshot night");
        addPool();

        assertContains("could open without their passwords and bans", run(node, 1, "backup rollback night"));
        assertContains("the backup has no pool cb1", run(node, 0, "backup rollback night --force"));
        delete("bridge-homes", ROOM); // A running node forgets the homes of a bridge that is no pool.
        terminal.rename("before-rollback-20261121-153000.bak", "undo.bak");
        run(node, 0, "backup rollback undo --force");

        assertEquals(List.of(ROOM), keys(node, "bridge-homes"));
    }

    @Test
    void aBackupOfANodeThatHadNotLoadedItsStateIsRefused() throws Exception {
        terminal.save("empty.bak", TestBackup.ofUnloadedNode(spare.tables).file());
        assertContains("holds no data", run(node, 1, "backup check empty"));
        assertContains("holds no data", run(node, 1, "backup rollback empty --force"));
        assertContains("holds no data", run(spare, 1, "backup restore empty"));
    }

    @Test
    void aBackupWithATableThatNoCapabilityOwnsIsRefused() throws Exception {
        LocalTables other = new LocalTables(Capabilities.catalog().with(Map.of("polls", TableKind.CONFIGURATION)));
        other.commit(Change.of().put("polls", "lunch", new byte[1]).build());
        terminal.save("other.bak", new TestBackup(other).file());

        assertContains("data of the kind \"polls\"", run(node, 1, "backup rollback other --force"));
        assertContains("data of the kind \"polls\"", run(spare, 1, "backup restore other"));
    }

    @Test
    void anOlderBackupSaysWhatItLacks() throws Exception {
        terminal.save("plain.bak", new TestBackup(node.tables).file());
        put("callbridge-pools", "cb1", 1);
        addGuest();
        terminal.save("old.bak", new TestBackup(node.tables).file());
        String rooms = "this backup of Trestle 0.1.0 lacks the homes and the settings of the rooms of the pool cb1";
        String guests = "lacks the calls to which its guests were admitted (" + GUEST + ")";

        assertFalse(run(node, 0, "backup check plain").contains("lacks"));
        for (String output : List.of(run(node, 0, "backup check old"), run(spare, 0, "backup restore old"))) {
            assertContains(rooms, output);
            assertContains(guests, output);
        }
        run(node, 0, "xmpp callbridge add cb2");
        assertFalse(run(node, 1, "backup rollback old").contains("lacks"), "the running cluster has those rows");
        delete("callbridge-pools", "cb1");
        assertContains(rooms, run(node, 1, "backup rollback old"));
    }
}
