package org.trestle.store.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.trestle.base.crypto.Digests;
import org.trestle.store.ArchiveIdentifier;

/** The tables in the database. Their version is the number of migrations that have been applied. */
final class PostgresSchema {
    /**
     * The schema migrations, in order. A released migration must never change; append a new one instead. It may only
     * add to the schema, so that older nodes keep working during a rolling upgrade.
     */
    static final List<String> MIGRATIONS = List.of("""
            -- The one row names the cluster that owns the tables, and the last operation that they reflect.
            CREATE TABLE trestle_progress (
                only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
                lineage bigint, history bigint, shipped bigint NOT NULL);
            INSERT INTO trestle_progress (shipped) VALUES (0);

            -- The ID is a hash of the owner and the name.
            CREATE TABLE trestle_archives (
                id uuid PRIMARY KEY, owner text COLLATE "C" NOT NULL, name text COLLATE "C" NOT NULL,
                records bigint NOT NULL, bytes bigint NOT NULL) WITH (fillfactor = 50);
            CREATE INDEX trestle_archives_by_owner ON trestle_archives (owner);

            -- Values from clients are bytes and are indexed by hash, so that the database can refuse none of them.
            CREATE TABLE trestle_records (
                archive uuid NOT NULL, time bigint NOT NULL, sequence bigint NOT NULL,
                bare_peer_hash bigint NOT NULL, imported_id_hash bigint,
                peer bytea NOT NULL, imported_id bytea, payload bytea NOT NULL,
                PRIMARY KEY (archive, time, sequence));
            CREATE INDEX trestle_records_by_peer ON trestle_records (archive, bare_peer_hash, time, sequence);
            CREATE INDEX trestle_records_by_time ON trestle_records (time, sequence);
            CREATE INDEX trestle_records_by_id ON trestle_records (archive, imported_id_hash)
                WHERE imported_id_hash IS NOT NULL;
            """);

    /** The key of the advisory lock that keeps two nodes from migrating at once. It is "trestle" in ASCII. */
    private static final long MIGRATION_LOCK = 0x74726573746c65L;

    private PostgresSchema() {}

    /** Applies the missing migrations in the caller's transaction. */
    static void migrate(SqlSession sql, List<String> migrations) throws SQLException {
        String encoding = sql.first("SHOW server_encoding", row -> row.getString(1));
        if (!"UTF8".equals(encoding)) {
            throw new SQLException("the database has the encoding " + encoding + "; create it with the encoding UTF8");
        }
        sql.first("SELECT pg_advisory_xact_lock(?)", row -> true, MIGRATION_LOCK);
        sql.update(
                "CREATE TABLE IF NOT EXISTS trestle_migrations (version integer PRIMARY KEY, applied timestamptz NOT NULL DEFAULT now())");
        long version = sql.number("SELECT max(version) FROM trestle_migrations");
        if (version > migrations.size()) {
            throw new SQLException("the database has schema version " + version + ", and this release knows "
                    + migrations.size() + "; upgrade this node");
        }
        for (int next = (int) version; next < migrations.size(); next++) {
            sql.update(migrations.get(next));
            sql.update("INSERT INTO trestle_migrations (version) VALUES (?)", next + 1);
        }
    }

    /** Returns the ID of an archive. */
    static UUID id(ArchiveIdentifier archive) {
        ByteBuffer hash =
                ByteBuffer.wrap(Digests.sha256().digest((archive.owner() + "\0" + archive.name()).getBytes(UTF_8)));
        return new UUID(hash.getLong(), hash.getLong());
    }
}
