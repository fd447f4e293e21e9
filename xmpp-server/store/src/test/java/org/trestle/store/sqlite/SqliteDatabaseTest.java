package org.trestle.store.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SqliteDatabaseTest {
    private static final int ROWS = 1_000;
    private static final int ROW_BYTES = 1_000;

    @Test
    void pagesAreCachedUntilTheNextCommit(@TempDir Path directory) throws IOException, SQLException {
        try (SqliteDatabase database = SqliteDatabase.open(directory.resolve("store.db"))) {
            database.execute("CREATE TABLE records (body BLOB)");
            for (int i = 0; i < ROWS; i++) {
                database.update("INSERT INTO records VALUES (zeroblob(?))", ROW_BYTES);
            }
            database.commit();
            long first = bytesReadByScan(database);
            long second = bytesReadByScan(database);
            assertTrue(first >= ROWS * ROW_BYTES, first + " bytes were read after the commit");
            assertTrue(second < ROWS * ROW_BYTES / 10, second + " bytes were read again");
        }
    }

    private static long bytesReadByScan(SqliteDatabase database) throws IOException, SQLException {
        long before = bytesReadByThisThread();
        assertEquals(ROWS * ROW_BYTES, database.number("SELECT sum(length(body)) FROM records"));
        return bytesReadByThisThread() - before;
    }

    private static long bytesReadByThisThread() throws IOException {
        return Files.readAllLines(Path.of("/proc/thread-self/io")).stream()
                .filter(line -> line.startsWith("rchar: "))
                .mapToLong(line -> Long.parseLong(line.substring("rchar: ".length())))
                .sum();
    }
}
