package org.trestle.deploy.bench.archive;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import org.sqlite.Function;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;
import org.trestle.store.codec.SequencedOperation;

/**
 * Fills the SQLite database of a stopped server with copies of the messages that the server itself has archived, so
 * that the rows have the server's own format. Copy number n of each message gets the time {@code start} plus n seconds.
 * The accounts' messages are interleaved, as they are in a real database.
 */
final class ArchiveFiller {
    /**
     * The first sequence number for the message copies with which this class fills Trestle's archive. It is far above
     * the numbers that the server has assigned, so the two cannot collide.
     */
    private static final long FIRST_SEQUENCE = 1L << 40;

    private static final String COPIES =
            "WITH RECURSIVE copies(n) AS (SELECT $first UNION ALL SELECT n + 1 FROM copies WHERE n + 1 < $end)";

    private static final String TRESTLE = """
            CREATE TEMP TABLE original_records AS SELECT * FROM records WHERE sequence < $base;
            CREATE TEMP TABLE original_entries AS SELECT * FROM entries WHERE sequence < $base;
            INSERT INTO records $copies SELECT $sequence, $millis, checksum($sequence, $millis, body), body
                FROM copies CROSS JOIN original_records;
            INSERT INTO entries $copies SELECT archive, $millis, $sequence, peer, address
                FROM original_entries CROSS JOIN copies;
            UPDATE archives SET bytes = bytes / records * (records + $added), records = records + $added WHERE records > 0
            """.replace(
                    "$sequence", "($base + n * (SELECT max(sequence) FROM original_records) + sequence)")
            .replace("$millis", "($start + n) * 1000")
            .replace("$added", "($end - $first) * " + ArchivePagingWorkload.ORIGINALS_PER_ACCOUNT)
            .replace("$base", Long.toString(FIRST_SEQUENCE));

    private static final String PROSODY = """
            CREATE TABLE IF NOT EXISTS originals AS SELECT * FROM prosodyarchive;
            DELETE FROM prosodyarchive WHERE $first = 0;
            INSERT INTO prosodyarchive (host, user, store, key, "when", "with", type, value) $copies
                SELECT host, user, store, printf('%08x', n) || substr(key, 9), $start + n, "with", type, value
                FROM copies CROSS JOIN originals
            """;

    private static final String EJABBERD = """
            CREATE TABLE IF NOT EXISTS originals AS SELECT * FROM archive;
            DELETE FROM archive WHERE $first = 0;
            INSERT INTO archive (username, timestamp, peer, bare_peer, xml, txt, kind, nick) $copies
                SELECT username, ($start + n) * 1000000 + id, peer, bare_peer, xml, txt, kind, nick
                FROM copies CROSS JOIN originals
            """;

    private ArchiveFiller() {}

    /**
     * Inserts duplicates of each archived message. The duplicates are numbered from {@code first}, inclusive, to
     * {@code end}, exclusive.
     */
    static void fill(XmppBenchmarkServer server, Instant start, int first, int end) throws IOException {
        String script = (server instanceof TrestleXmppServer
                        ? TRESTLE
                        : server instanceof ProsodyServer ? PROSODY : EJABBERD)
                .replace("$copies", COPIES)
                .replace("$first", Integer.toString(first))
                .replace("$end", Integer.toString(end))
                .replace("$start", Long.toString(start.getEpochSecond()));
        try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + server.archiveFile());
                Statement statement = database.createStatement()) {
            Function.create(database, "checksum", new Checksum());
            statement.executeUpdate("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -200000");
            statement.executeUpdate(script);
        } catch (SQLException failed) {
            throw new IOException("could not fill " + server.archiveFile() + ": " + failed.getMessage(), failed);
        }
        // Flush the database file now, so that the kernel does not write it to disk while the queries are measured.
        try (FileChannel file = FileChannel.open(server.archiveFile(), StandardOpenOption.WRITE)) {
            file.force(false);
        }
    }

    /**
     * An SQL function that computes the checksum of a record in Trestle's archive, so that the inserted copies are
     * valid.
     */
    private static final class Checksum extends Function {
        @Override
        protected void xFunc() throws SQLException {
            result(new SequencedOperation(value_long(0), value_long(1), value_blob(2)).checksum());
        }
    }
}
