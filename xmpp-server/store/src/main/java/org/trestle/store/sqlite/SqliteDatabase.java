package org.trestle.store.sqlite;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.sqlite.JDBC;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * The only connection to the store's SQLite file, with its prepared statements. A transaction is always open, and reads
 * see its uncommitted changes. Commits can be infrequent, because the Raft log keeps writes durable until then.
 *
 * <p>SQLite may roll the transaction back when any statement fails, including a read. After a failure, the connection
 * therefore refuses all writes and commits, which would record progress for changes that are gone.
 */
final class SqliteDatabase implements AutoCloseable {
    static final int PAGE_BYTES = 4096;

    /** The maximum size of SQLite's page cache, which is allocated on demand outside the Java heap. */
    private static final int CACHE_KIB = 16 << 10;

    /** The size while a copy is being filled or a backup restored. */
    private static final int BULK_CACHE_KIB = 64 << 10;

    private static final List<String> PRAGMAS = List.of(
            "page_size = " + PAGE_BYTES,
            "locking_mode = EXCLUSIVE",
            "auto_vacuum = INCREMENTAL",
            // A rollback journal writes a new page once, and a write-ahead log twice. The journal is empty after each
            // commit, so it retains no deleted content. This also converts a file that has a write-ahead log.
            "journal_mode = TRUNCATE",
            "synchronous = FULL",
            "secure_delete = ON",
            "cell_size_check = ON",
            "temp_store = MEMORY",
            "cache_size = -" + CACHE_KIB);

    /** Converts the current row of a result. */
    interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    /** Handles the current row of a result, and returns whether it wants the next one. */
    interface RowVisitor {
        boolean visit(ResultSet row) throws SQLException;
    }

    /** A statement or a commit, which returns the number of changed rows. */
    private interface Write {
        int run() throws SQLException;
    }

    private final Connection connection;
    private final Map<String, PreparedStatement> statements = new HashMap<>();

    private boolean failed;
    private boolean hasBulkCache;
    private int schemaVersion;

    private SqliteDatabase(Connection connection) {
        this.connection = connection;
    }

    /** Opens or creates a file, or a database in memory if {@code file} is null. */
    static SqliteDatabase open(@Nullable Path file) throws SQLException {
        SqliteLibrary.load();
        SQLiteConfig config = new SQLiteConfig();
        config.setOpenMode(SQLiteOpenMode.NOMUTEX); // The driver serializes all calls itself.
        Properties options = config.toProperties();
        options.setProperty("jdbc.get_generated_keys", "false");
        // Pass the path as a URI, which escapes characters that the driver would otherwise parse as options.
        String location = file == null ? ":memory:" : file.toUri().toASCIIString();
        SqliteDatabase database = new SqliteDatabase(JDBC.createConnection(JDBC.PREFIX + location, options));
        try {
            for (String pragma : PRAGMAS) {
                database.execute("PRAGMA " + pragma);
            }
            database.connection.setAutoCommit(false);
            return database;
        } catch (SQLException failure) {
            database.close();
            throw failure;
        }
    }

    /** Records the version that {@link StoreSchema#migrate} has found or established. */
    void schemaVersion(int version) {
        schemaVersion = version;
    }

    /** Selects the size of the page cache. SQLite frees the excess pages at once, unless they have uncommitted changes. */
    void useBulkCache(boolean on) throws SQLException {
        if (on != hasBulkCache) {
            execute("PRAGMA cache_size = -" + (on ? BULK_CACHE_KIB : CACHE_KIB));
            hasBulkCache = on;
        }
    }

    boolean hasSchema(int version) {
        return schemaVersion >= version;
    }

    /** Runs one or more SQL statements to completion, without caching a prepared statement. */
    void execute(String sql) throws SQLException {
        write(() -> {
            try (Statement statement = connection.createStatement()) {
                return statement.executeUpdate(sql);
            }
        });
    }

    /** Runs a statement and returns the number of rows that it changed. */
    int update(String sql, Object... arguments) throws SQLException {
        return write(() -> bind(sql, arguments).executeUpdate());
    }

    private int write(Write write) throws SQLException {
        if (failed) {
            throw new SQLException("an earlier error may have rolled the transaction back");
        }
        try {
            return write.run();
        } catch (SQLException failure) {
            failed = true;
            throw failure;
        }
    }

    /** Returns whether a statement has failed, so that the file must be opened again. */
    boolean hasFailed() {
        return failed;
    }

    void visit(String sql, RowVisitor visitor, Object... arguments) throws SQLException {
        try (ResultSet rows = bind(sql, arguments).executeQuery()) {
            boolean more = true;
            while (more && rows.next()) {
                more = visitor.visit(rows);
            }
        } catch (SQLException failure) {
            throw discard(sql, failure);
        }
    }

    <T> List<T> list(String sql, RowMapper<T> mapper, Object... arguments) throws SQLException {
        List<T> items = new ArrayList<>();
        visit(sql, row -> items.add(mapper.map(row)), arguments);
        return items;
    }

    <T> @Nullable T first(String sql, RowMapper<T> mapper, Object... arguments) throws SQLException {
        try (ResultSet rows = bind(sql, arguments).executeQuery()) {
            return rows.next() ? mapper.map(rows) : null;
        } catch (SQLException failure) {
            throw discard(sql, failure);
        }
    }

    /** Returns the first column of the first row, or 0 if it is null or there is no row. */
    long number(String sql, Object... arguments) throws SQLException {
        Long value = first(sql, row -> row.getLong(1), arguments);
        return value == null ? 0 : value;
    }

    /**
     * Removes a failed prepared statement from the cache and closes it, because the driver may have made it unusable.
     * Returns {@code failure} for the caller to throw.
     */
    private SQLException discard(String sql, SQLException failure) {
        // A StoreDamageException comes from a visitor's own check, and leaves the transaction intact.
        failed |= !(failure instanceof StoreDamageException);
        PreparedStatement statement = statements.remove(sql);
        try {
            if (statement != null) {
                statement.close();
            }
        } catch (SQLException again) {
            failure.addSuppressed(again);
        }
        return failure;
    }

    private PreparedStatement bind(String sql, Object[] arguments) throws SQLException {
        PreparedStatement statement = statements.get(sql);
        if (statement == null) {
            statement = connection.prepareStatement(sql);
            statements.put(sql, statement);
        }
        for (int i = 0; i < arguments.length; i++) {
            statement.setObject(i + 1, arguments[i]);
        }
        return statement;
    }

    /** Commits the transaction and flushes it to the disk. */
    void commit() throws SQLException {
        write(() -> {
            connection.commit();
            return 0;
        });
    }

    /** Closes the file and discards the open transaction. */
    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
