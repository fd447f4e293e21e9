package org.trestle.store.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Connects to the first of several hosts that is the primary, beginning with the one that was last. The driver can try
 * several hosts itself, but gives them one timeout together, of which a silent host leaves nothing. Thread-safe.
 */
@SuppressWarnings("serial") // The superclass only supplies the other methods of a data source.
final class FailoverDataSource extends PGSimpleDataSource {

    /** The class of the SQLSTATE codes for a host that is unreachable or is not the primary. */
    private static final String CONNECTION_EXCEPTION = "08";

    private final List<DataSource> hosts;
    private volatile int preferred;

    FailoverDataSource(List<DataSource> hosts) {
        this.hosts = hosts;
    }

    /** If no host accepts, the failure is that of a host which has answered, such as a wrong password. */
    @Override
    public Connection getConnection() throws SQLException {
        SQLException reported = null;
        int first = preferred;
        for (int i = 0; i < hosts.size(); i++) {
            int index = (first + i) % hosts.size();
            try {
                Connection connection = hosts.get(index).getConnection();
                preferred = index;
                return connection;
            } catch (SQLException failure) {
                if (reported == null || String.valueOf(reported.getSQLState()).startsWith(CONNECTION_EXCEPTION)) {
                    reported = failure;
                }
            }
        }
        throw Objects.requireNonNull(reported);
    }
}
