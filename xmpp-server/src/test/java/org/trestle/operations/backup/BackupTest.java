package org.trestle.operations.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.runtime.shell.ConsoleException;

@Tag("slow")
final class BackupTest {
    private static final String PASSPHRASE = "correct horse battery";
    private static final String MESSAGES = "of-account.offline";
    private static final String ROSTERS = "of-account.rosters";

    /** A backup written by the first release, which all later releases must be able to read. */
    private static final Path STORED = Path.of("src/test/resources/released/version-1.bak");

    private static final BackupManifest CONTENTS = new BackupManifest(
            Instant.parse("2026-11-21T15:30:00Z"),
            "0.1.0",
            7,
            "",
            true,
            List.of(
                    new BackupManifest.Member(
                            "node1", "10.0.0.1:5290", "10.0.0.1:5222", Map.of("node.state", utf8("enabled=true"))),
                    new BackupManifest.Member("node2", "[fe80::1]:5290", "[fe80::1]:5222", null)));

    private final LocalTables tables = new LocalTables(TestCapabilities.TABLES);

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void put(String table, String key, String value) {
        tables.commit(Change.of().put(table, key, utf8(value)).build());
    }

    private void delete(String table, String key) {
        tables.commit(Change.of().delete(table, key).build());
    }

    private @org.jspecify.annotations.Nullable String get(String table, String key) {
        Row row = tables.get(table, key);
        return row == null ? null : new String(row.value(), StandardCharsets.UTF_8);
    }

    private byte[] backup() throws IOException, ConsoleException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        BackupWriter.write(
                file,
                BackupCipher.of(PASSPHRASE, new SecureRandom()),
                CONTENTS,
                TestBackup.RULES,
                List.of(),
                TestBackup.everything(tables),
                List.of());
        return file.toByteArray();
    }

    private static BackupReader open(byte[] file) throws IOException {
        ByteArrayInputStream in = new ByteArrayInputStream(file);
        return new BackupReader(in, BackupCipher.read(new DataInputStream(in), PASSPHRASE));
    }

    private int rollBack(byte[] file, boolean running, Set<String> guests) throws IOException, ConsoleException {
        ChunkedTableChange change = new ChunkedTableChange(tables, running, () -> {});
        new BackupDiff(TestBackup.RULES, tables.image(), running, guests::contains, change::add).find(open(file));
        int total = change.total();
        if (total > 0) {
            change.commit();
        }
        return total;
    }

    @Test
    void readsFirstReleaseFormat() throws Exception {
        put("users", "alice@x", "key");
        put("callbridges", "cb1", "secret");
        BackupReader stored = open(Files.readAllBytes(STORED));
        BackupManifest.Member first = stored.contents().members().get(0);
        assertArrayEquals(
                utf8("enabled=true"), Objects.requireNonNull(first.files()).get("node.state"));
        assertEquals("10.0.0.1", first.address());
        assertNull(stored.contents().members().get(1).files());
        assertEquals(CONTENTS.createdAt(), stored.contents().createdAt());
        assertTrue(stored.contents().clustered());
        BackupSummary summary = BackupSummary.of(stored);
        assertEquals(Map.of("users", 1, "callbridges", 1), summary.rows());
        assertEquals("1 user, 1 call bridge", summary.describe());
    }

    @Test
    void aGatewaysDeletedUploadIsNotRestoredWithoutItsContent() throws Exception {
        put(BackupTables.UPLOADS, "sms.x/1", "a file");
        byte[] file = backup();
        delete(BackupTables.UPLOADS, "sms.x/1");

        rollBack(file, true, Set.of());
        assertNull(get(BackupTables.UPLOADS, "sms.x/1"));
        rollBack(file, false, Set.of());
        assertEquals("a file", get(BackupTables.UPLOADS, "sms.x/1"), "a restore as a new cluster has everything");
    }

    @Test
    void rollbackPreservesLiveState() throws Exception {
        for (String user : List.of("alice@x", "bob@x")) {
            put("users", user, "old");
            put(MESSAGES, user + "/1", "waits");
            put(ROSTERS, user, "friends");
        }
        put(".page-sessions", "admin", "then");
        byte[] file = backup();

        put("users", "alice@x", "new");
        delete(MESSAGES, "alice@x/1"); // Delivered after the backup.
        put(MESSAGES, "alice@x/2", "came since");
        put(ROSTERS, "alice@x", "others");
        delete("users", "bob@x");
        delete(MESSAGES, "bob@x/1");
        delete(ROSTERS, "bob@x");
        for (String user : List.of("carol@x", "guest@x")) {
            put("users", user, "key");
            put(MESSAGES, user + "/1", "waits");
        }
        put(".page-sessions", "admin", "now");
        put("cluster", "ca", "key");

        assertTrue(rollBack(file, true, Set.of("guest@x")) > 0);
        assertEquals("old", get("users", "alice@x"));
        assertNull(get(MESSAGES, "alice@x/1"), "delivered messages are not restored");
        assertEquals("came since", get(MESSAGES, "alice@x/2"));
        assertEquals("friends", get(ROSTERS, "alice@x"));
        assertEquals("old", get("users", "bob@x"));
        assertEquals("waits", get(MESSAGES, "bob@x/1"));
        assertEquals("friends", get(ROSTERS, "bob@x"));
        assertNull(get("users", "carol@x"));
        assertNull(get(MESSAGES, "carol@x/1"));
        assertEquals("key", get("users", "guest@x"), "guests are kept, so that their calls continue");
        assertEquals("waits", get(MESSAGES, "guest@x/1"));
        assertEquals("now", get(".page-sessions", "admin"));
        assertEquals("key", get("cluster", "ca"));
        assertEquals(0, rollBack(file, true, Set.of("guest@x")));
    }

    @Test
    void restoreLoadsEverythingIntoEmptyNode() throws Exception {
        put("users", "alice@x", "key");
        put(MESSAGES, "alice@x/1", "waits");
        put("cluster", "ca", "key");
        byte[] file = backup();
        delete("users", "alice@x");
        delete(MESSAGES, "alice@x/1");
        delete("cluster", "ca");
        put("domains", "own.example", "");

        rollBack(file, false, Set.of());
        assertEquals("key", get("users", "alice@x"));
        assertEquals("waits", get(MESSAGES, "alice@x/1"));
        assertNull(get("cluster", "ca"), "a node's identity is never restored");
        assertNull(get("domains", "own.example"));
    }

    @Test
    void rollbackRestoresTheNamesOfThePubSubNodesOfARestoredAccount() throws Exception {
        String names = "pubsub-nodes";
        put("users", "alice@x", "key");
        put("users", "bob@x", "key");
        put(names, "pubsub.x/deleted-by-alice", "alice@x");
        put(names, "pubsub.x/news", "bob@x");
        put(names, "pubsub.x/reused", "bob@x");
        byte[] file = backup();

        delete(names, "pubsub.x/deleted-by-alice");
        delete("users", "bob@x");
        delete(names, "pubsub.x/news");
        put(names, "pubsub.x/reused", "alice@x");
        put("users", "carol@x", "key");
        put(names, "pubsub.x/of-carol", "carol@x");

        rollBack(file, true, Set.of());
        assertEquals("bob@x", get(names, "pubsub.x/news"));
        assertEquals("alice@x", get(names, "pubsub.x/reused"));
        assertNull(get(names, "pubsub.x/deleted-by-alice"));
        assertNull(get(names, "pubsub.x/of-carol"));
    }

    @Test
    void largeRollbackIsAtomic() throws Exception {
        String value = "k".repeat(300);
        for (int from = 0; from < 10_000; from += 500) {
            Change.Builder change = Change.of();
            for (int user = from; user < from + 500; user++) {
                change.put("users", "user" + user + "@x", utf8(value));
            }
            tables.commit(change.build());
        }
        byte[] file = backup();
        for (int user = 0; user < 10_000; user += 2) {
            delete("users", "user" + user + "@x");
        }
        Set<Long> versions = new HashSet<>();
        tables.watch(
                "users",
                (before, after) -> versions.add(Objects.requireNonNull(after).version()));
        assertEquals(5_000, rollBack(file, true, Set.of()));
        assertEquals(1, versions.size());
        assertEquals(10_000, tables.image().size("users"));
        assertNotNull(get("users", "user4444@x"));
        assertTrue(tables.rows(".staged").isEmpty());
    }
}
