package org.trestle.store.postgres;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs SQL statements on one PostgreSQL connection, all within the same transaction. */
record SqlSession(Connection connection) {
    /** Converts the current row. */
    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private PreparedStatement prepare(String sql, Object... arguments) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < arguments.length; i++) {
            statement.setObject(i + 1, arguments[i]);
        }
        return statement;
    }

    /** Sets how long to wait for each response. A response that takes longer closes the connection. */
    void timeout(Duration timeout) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, (int) timeout.toMillis());
    }

    void update(String sql, Object... arguments) throws SQLException {
        try (PreparedStatement statement = prepare(sql, arguments)) {
            statement.execute();
        }
    }

    /** Runs a statement once for each row of arguments, without a round trip for each. */
    void batch(String sql, List<@Nullable Object[]> rows) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (@Nullable Object[] row : rows) {
                for (int i = 0; i < row.length; i++) {
                    statement.setObject(i + 1, row[i]);
                }
                statement.addBatch();
            }
            statement.executeBatch();
        }
    }

    <T> List<T> list(String sql, RowReader<T> reader, Object... arguments) throws SQLException {
        try (PreparedStatement statement = prepare(sql, arguments);
                ResultSet rows = statement.executeQuery()) {
            List<T> values = new ArrayList<>();
            while (rows.next()) {
                values.add(reader.read(rows));
            }
            return values;
        }
    }

    <T> @Nullable T first(String sql, RowReader<T> reader, Object... arguments) throws SQLException {
        List<T> values = list(sql, reader, arguments);
        return values.isEmpty() ? null : values.get(0);
    }

    /** Returns the first column of the first row, or 0 if there is none or it is null. */
    long number(String sql, Object... arguments) throws SQLException {
        Long value = first(sql, row -> row.getLong(1), arguments);
        return value == null ? 0 : value;
    }
}
