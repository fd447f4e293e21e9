package org.trestle.store.postgres;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.ssl.DefaultJavaSSLFactory;
import org.trestle.base.error.FailureCauses;

/** A pool of connections to one database. Its methods block. Thread-safe. */
final class PostgresDatabase implements AutoCloseable {
    /**
     * The maximum number of connections of one node: one for copying records to the database, and the others for
     * queries.
     */
    static final int MAX_CONNECTIONS = 5;

    /** The timeout for a response, except during a deletion. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

    /** The timeout for a deletion, which may remove a whole archive. */
    static final Duration DELETION_TIMEOUT = Duration.ofMinutes(10);

    private static final int CONNECT_TIMEOUT_SECONDS = 5;

    private final PostgresLocation location;
    private final HikariDataSource pool;
    private volatile boolean migrated;

    /** The statements of one transaction. */
    interface Work<T> {
        T run(SqlSession sql) throws SQLException;
    }

    /** Creates the pool without connecting. */
    PostgresDatabase(PostgresLocation location) {
        this.location = location;
        HikariConfig config = new HikariConfig();
        config.setDataSource(hosts(location));
        config.setPoolName("postgres");
        config.setAutoCommit(false);
        config.setMaximumPoolSize(MAX_CONNECTIONS);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        // Each silent host uses up its whole timeout before the next one is tried.
        config.setConnectionTimeout(TimeUnit.SECONDS.toMillis(CONNECT_TIMEOUT_SECONDS)
                * location.addresses().size());
        config.setValidationTimeout(TimeUnit.SECONDS.toMillis(2));
        pool = new HikariDataSource(config);
    }

    private static DataSource hosts(PostgresLocation location) {
        return new FailoverDataSource(location.addresses().stream()
                .map(address -> source(location, address))
                .toList());
    }

    private static DataSource source(PostgresLocation location, String address) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl("jdbc:" + address);
        source.setSslMode(location.sslMode());
        String ca = location.parameter("sslrootcert");
        if (PostgresLocation.SYSTEM_CA.equals(ca)) {
            source.setSslfactory(DefaultJavaSSLFactory.class.getName());
        } else if (ca != null) {
            source.setSslRootCert(ca);
        }
        // Named prepared statements belong to a session, which a pooler such as PgBouncer may change after each
        // transaction.
        source.setPrepareThreshold(
                Integer.parseInt(Objects.requireNonNullElse(location.parameter("prepareThreshold"), "0")));
        source.setUser(location.user());
        source.setPassword(location.password());
        source.setApplicationName("trestle");
        source.setTargetServerType("primary");
        source.setConnectTimeout(CONNECT_TIMEOUT_SECONDS);
        source.setSocketTimeout((int) RESPONSE_TIMEOUT.toSeconds());
        source.setTcpKeepAlive(true);
        source.setReWriteBatchedInserts(true);
        // Disable server error details, because they can quote the content of a user's message.
        source.setLogServerErrorDetail(false);
        return source;
    }

    /**
     * Migrates the schema and runs one transaction on a new connection. It bypasses the pool, so that a failure to
     * connect is reported immediately.
     */
    static <T> T once(PostgresLocation location, Work<T> work) throws SQLException {
        try (Connection connection = hosts(location).getConnection()) {
            connection.setAutoCommit(false);
            SqlSession sql = begin(connection, location);
            PostgresSchema.migrate(sql, PostgresSchema.MIGRATIONS);
            T result = work.run(sql);
            connection.commit();
            return result;
        } catch (IllegalArgumentException malformed) {
            throw new SQLException("the driver does not accept the URL; check its ports", malformed);
        }
    }

    /** Begins a transaction. It selects the schema itself, because a pooler keeps no settings of a session. */
    private static SqlSession begin(Connection connection, PostgresLocation location) throws SQLException {
        SqlSession sql = new SqlSession(connection);
        String schema = location.parameter("currentSchema");
        if (schema != null) {
            // SET takes no parameters. PostgresLocation admits only letters, digits and underscores in the name.
            sql.update("SET LOCAL search_path TO \"" + schema.toLowerCase(Locale.ROOT) + "\"");
        }
        return sql;
    }

    PostgresLocation location() {
        return location;
    }

    /** Runs a transaction. The pool rolls it back if it fails. */
    <T> T transaction(Work<T> work) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            if (!migrated) {
                PostgresSchema.migrate(begin(connection, location), PostgresSchema.MIGRATIONS);
                connection.commit();
                migrated = true;
            }
            T result = work.run(begin(connection, location));
            connection.commit();
            return result;
        }
    }

    /**
     * Returns whether the failure is only a statement timeout or a lock timeout, which does not mean that the database
     * is down.
     */
    static boolean isBusy(Exception failure) {
        // The two SQLSTATE codes below are query_canceled and lock_not_available.
        return failure instanceof SQLException sql
                && ("57014".equals(sql.getSQLState()) || "55P03".equals(sql.getSQLState()));
    }

    /**
     * Describes a failure in one line. If the pool timed out while connecting, it reports the driver's underlying error
     * instead of the timeout.
     */
    static String describe(Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        if (cause instanceof java.sql.BatchUpdateException batch && batch.getNextException() != null) {
            cause = batch.getNextException();
        } else if (cause instanceof java.sql.SQLTransientConnectionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        Throwable network = cause.getCause();
        return FailureCauses.describe(cause).lines().findFirst().orElse("").replaceFirst("\\.$", "")
                + (network instanceof IOException ? " (" + FailureCauses.describe(network) + ")" : "");
    }

    @Override
    public void close() {
        pool.close();
    }
}
