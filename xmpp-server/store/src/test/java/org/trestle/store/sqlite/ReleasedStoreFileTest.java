package org.trestle.store.sqlite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.JDBC;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.sqlite.ContentInspector.Depth;

/** Continues a file of schema version 1, which a crash has left with its write-ahead log. */
final class ReleasedStoreFileTest {
    private static final byte[] SEED = new byte[32];
    private static final String ADDRESS = "room@muc.example.org";
    private static final ArchiveIdentifier ROOM = new ArchiveIdentifier(ADDRESS, "room 1");
    private static final List<String> PEERS = List.of(ADDRESS + "/ann", ADDRESS + "/bob", ADDRESS, "");

    @TempDir
    private Path directory;

    @Test
    void oldAndNewRecordsOfARoomAreFoundVerifiedAndErased() throws Exception {
        try (SqliteEngine engine = SqliteEngine.open(crashedFile(), SEED);
                SqliteEngine fresh = SqliteEngine.open(null, SEED)) {
            engine.upgradeSchema();
            for (int number = 1; number <= 8; number++) {
                engine.apply(message(number));
                fresh.apply(message(number));
            }
            assertEquals(
                    List.of("id1", "id5"), ids(engine, ArchiveQuery.of(ROOM).peer(ADDRESS + "/ann")));
            assertEquals(
                    List.of("id1", "id2", "id3", "id5", "id6", "id7"),
                    ids(engine, ArchiveQuery.of(ROOM).peer(ADDRESS)));
            assertEquals(List.of(), ids(engine, ArchiveQuery.of(ROOM).peer(ADDRESS + ".net")));
            assertEquals(
                    List.of("id4", "id5"),
                    ids(engine, ArchiveQuery.of(ROOM).afterId("id3").beforeId("id6")));
            DigestRange all = new DigestRange.Records(0, 8);
            for (Depth depth : Depth.values()) {
                assertEquals(
                        fresh.content().digest(all, Depth.RECORDS_AND_INDEXES),
                        engine.content().digest(all, depth));
            }
            for (var cursor = StructureInspector.Cursor.START; cursor != null; ) {
                cursor = engine.structure().step(cursor).orElse(null);
            }
            engine.commit();

            engine.apply(operation(9, new StoreOperation.Trim(ROOM, 6, Long.MAX_VALUE)));
            engine.commit();

            assertEquals(List.of("id7", "id8"), ids(engine, ArchiveQuery.of(ROOM)));
            String disk = contentOf(directory.resolve("crashed"));
            assertTrue(disk.contains("text7") && disk.contains("id7"));
            for (String erased : List.of("text1", "id1", "text5", "id5")) {
                assertFalse(disk.contains(erased), erased);
            }
        }
    }

    /** Writes four messages as the last release did, and copies the files while they are open. */
    private Path crashedFile() throws Exception {
        Path file = directory.resolve("store.db");
        try (SqliteEngine engine = SqliteEngine.open(file, SEED)) {
            for (int number = 1; number <= PEERS.size(); number++) {
                engine.apply(message(number));
            }
            engine.commit();
        }
        Path crashed = Files.createDirectory(directory.resolve("crashed"));
        try (Connection connection = JDBC.createConnection(JDBC.PREFIX + file, new Properties());
                Statement statement = connection.createStatement()) {
            assertEquals(1, statement.executeQuery("PRAGMA user_version").getInt(1), "a downgrade must be possible");
            // The file gets wrong checksums, and only the write-ahead log has the right ones.
            statement.executeUpdate("""
                    UPDATE records SET checksum = checksum + 1;
                    PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA secure_delete = ON;
                    UPDATE records SET checksum = checksum - 1;
                    """);
            Files.copy(directory.resolve("store.db-wal"), crashed.resolve("store.db-wal"));
            return Files.copy(file, crashed.resolve("store.db"));
        }
    }

    private static SequencedOperation message(int number) {
        ArchiveEntry entry = new ArchiveEntry(ROOM, PEERS.get((number - 1) % PEERS.size()));
        return operation(
                number,
                new StoreOperation.Import(entry, "id" + number, Long.MAX_VALUE, ("text" + number).getBytes(UTF_8)));
    }

    private static SequencedOperation operation(int number, StoreOperation operation) {
        return new SequencedOperation(number, number, OperationCodec.encode(operation));
    }

    private static List<String> ids(SqliteEngine engine, ArchiveQuery.Builder query) throws SQLException {
        return engine.query(query.build()).records().stream()
                .map(ArchiveRecord::id)
                .toList();
    }

    private static String contentOf(Path folder) throws Exception {
        StringBuilder content = new StringBuilder();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                content.append(Files.readString(file, ISO_8859_1));
            }
        }
        return content.toString();
    }
}
