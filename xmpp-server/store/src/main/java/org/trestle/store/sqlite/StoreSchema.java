package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.List;

/** The tables of the store's file. Its version is the number of migrations that have been applied. */
final class StoreSchema {
    /** A released migration must never change. Append a new one instead. */
    static final List<String> MIGRATIONS = List.of("""
            -- How far this copy has come, and the ranges of operations that it has missed.
            CREATE TABLE progress (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
            CREATE TABLE gaps (
                after INTEGER NOT NULL, through INTEGER PRIMARY KEY, since INTEGER NOT NULL);

            -- A deleted archive is detached at once (detached = id), and its records are removed in the background.
            CREATE TABLE archives (
                id INTEGER PRIMARY KEY, owner TEXT NOT NULL, name TEXT NOT NULL, detached INTEGER NOT NULL,
                records INTEGER NOT NULL, bytes INTEGER NOT NULL, last_sequence INTEGER NOT NULL,
                UNIQUE (detached, owner, name));
            -- The body is the encoded operation, without the entries that have been removed since.
            CREATE TABLE records (
                sequence INTEGER PRIMARY KEY, time INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL);
            CREATE INDEX records_by_time ON records (time);
            -- The peer is a hash of the bare JID, and the address a hash of the full JID or 0.
            CREATE TABLE entries (
                archive INTEGER NOT NULL, time INTEGER NOT NULL, sequence INTEGER NOT NULL,
                peer INTEGER NOT NULL, address INTEGER NOT NULL,
                PRIMARY KEY (archive, time, sequence)) WITHOUT ROWID;
            CREATE INDEX entries_by_peer ON entries (archive, peer, time, sequence, address) WHERE peer <> 0;
            CREATE TABLE imported_ids (
                archive INTEGER NOT NULL, id TEXT NOT NULL, time INTEGER NOT NULL, sequence INTEGER NOT NULL,
                PRIMARY KEY (archive, id)) WITHOUT ROWID;

            -- The size is that of the value, and the cost is what the record adds to the owner's quota.
            CREATE TABLE keyed (
                sequence INTEGER PRIMARY KEY, owner TEXT NOT NULL, key BLOB NOT NULL, size INTEGER NOT NULL,
                cost INTEGER NOT NULL, time INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL,
                UNIQUE (owner, key));
            CREATE TABLE owners (owner TEXT PRIMARY KEY, records INTEGER NOT NULL, bytes INTEGER NOT NULL) WITHOUT ROWID;
            CREATE TRIGGER keyed_inserted AFTER INSERT ON keyed BEGIN
                INSERT INTO owners VALUES (new.owner, 1, new.cost)
                    ON CONFLICT DO UPDATE SET records = records + 1, bytes = bytes + new.cost;
            END;
            CREATE TRIGGER keyed_deleted AFTER DELETE ON keyed BEGIN
                UPDATE owners SET records = records - 1, bytes = bytes - old.cost WHERE owner = old.owner;
                DELETE FROM owners WHERE owner = old.owner AND records = 0;
            END;

            -- Operations that delete or replace are kept for a while, for the nodes that have missed them.
            CREATE TABLE deletions (
                sequence INTEGER PRIMARY KEY, time INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL);
            """, """
            -- The IDs of the records that were imported with the current time. They begin with that time, so a commit
            -- changes the same few pages however many archives are active. Version 1 has put such IDs into
            -- imported_ids. From this version on, an entry with an address may have the peer 0 (see PeerIndex).
            CREATE TABLE generated_ids (
                id TEXT NOT NULL, archive INTEGER NOT NULL, time INTEGER NOT NULL, sequence INTEGER NOT NULL,
                PRIMARY KEY (id, archive)) WITHOUT ROWID;
            """);

    /** The version that nodes below feature level 6 can open. */
    static final int DOWNGRADABLE = 1;

    /** The first version with the table {@code generated_ids}, and with entries that {@link PeerIndex} omits. */
    static final int COMPACT_INDEXES = 2;

    private StoreSchema() {}

    /** Applies the missing migrations up to the version {@code target} in one transaction. */
    static void migrate(SqliteDatabase database, List<String> migrations, int target) throws SQLException {
        int version = (int) database.number("PRAGMA user_version");
        if (version > migrations.size()) {
            throw new SQLException("the store has schema version " + version + ", and this release knows "
                    + migrations.size() + ": run the version of Trestle that wrote it, or a newer one");
        }
        if (version < target) {
            for (String migration : migrations.subList(version, target)) {
                database.execute(migration);
            }
            database.execute("PRAGMA user_version = " + target);
            database.commit();
        }
        database.schemaVersion(Math.max(version, target));
    }
}
