package org.trestle.store.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreSchemaTest {
    private static final String FIRST = "CREATE TABLE a (x); INSERT INTO a VALUES (7);";
    private static final String SECOND = "ALTER TABLE a ADD y DEFAULT 1;";

    @TempDir
    private Path directory;

    private long migrate(String query, String... migrations) throws SQLException {
        try (SqliteDatabase database = SqliteDatabase.open(directory.resolve("store.db"))) {
            StoreSchema.migrate(database, List.of(migrations), migrations.length);
            return database.number(query);
        }
    }

    @Test
    void appliesOnlyTheMissingMigrationsAndRefusesANewerFile() throws SQLException {
        assertEquals(7, migrate("SELECT sum(x) FROM a", FIRST));
        assertEquals(8, migrate("SELECT sum(x + y) FROM a", FIRST, SECOND));
        SQLException newer = assertThrows(SQLException.class, () -> migrate("SELECT 1", FIRST));
        assertTrue(newer.getMessage().contains("schema version 2"), newer.getMessage());
        assertFalse(StoreDamageException.isDamage(newer), "a newer file must not be discarded as damaged");
    }

    @Test
    void aFailedMigrationChangesNothing() throws SQLException {
        migrate("SELECT 1", FIRST);
        assertThrows(SQLException.class, () -> migrate("SELECT 1", FIRST, "DELETE FROM a; no such statement;"));
        assertEquals(8, migrate("SELECT sum(x + y) FROM a", FIRST, SECOND));
    }
}
