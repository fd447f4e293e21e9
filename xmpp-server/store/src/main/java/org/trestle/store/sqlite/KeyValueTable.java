package org.trestle.store.sqlite;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.SequencedOperation;

/**
 * The SQLite table of key-value records. For each key, the write with the highest sequence number wins, regardless of
 * the order in which writes arrive.
 */
final class KeyValueTable {
    private static final String WITH_VALUES = "SELECT " + StoreOperationRowReader.COLUMNS + ", key, size FROM keyed ";
    private static final String WITHOUT_VALUES = "SELECT sequence, time, 0, 0, key, size FROM keyed ";
    private static final byte[] NO_VALUE = new byte[0];

    private final SqliteDatabase database;

    KeyValueTable(SqliteDatabase database) {
        this.database = database;
    }

    void put(SequencedOperation stored, StoreOperation.Put put) throws SQLException {
        delete(put.owner(), put.key(), false, stored.sequence());
        database.update(
                "INSERT INTO keyed VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (owner, key) DO NOTHING",
                stored.sequence(),
                put.owner(),
                utf8(put.key()),
                put.value().length,
                KeyValueRecord.cost(put.key(), put.value().length),
                stored.time(),
                stored.checksum(),
                stored.body());
    }

    /**
     * Deletes the owner's record with this key or, if {@code prefix} is set, all records whose keys start with it. Only
     * records with a sequence number below {@code by} are deleted.
     */
    void delete(String owner, String key, boolean prefix, long by) throws SQLException {
        database.update(
                "DELETE FROM keyed WHERE owner = ? AND key BETWEEN ? AND ? AND +sequence < ?",
                owner,
                utf8(key),
                prefix ? endOf(key) : utf8(key),
                by);
    }

    KeyValueQueryResult read(KeyValueQuery query) throws SQLException {
        PageBuilder page = new PageBuilder(query);
        String select = query.values() ? WITH_VALUES : WITHOUT_VALUES;
        if (query.keys().isEmpty()) {
            byte[] first = utf8(query.prefix());
            if (!query.afterKey().isEmpty()) {
                byte[] next = utf8(query.afterKey() + '\0');
                first = Arrays.compareUnsigned(next, first) > 0 ? next : first;
            }
            database.visit(
                    select + "WHERE owner = ? AND key BETWEEN ? AND ? ORDER BY key",
                    page::add,
                    query.owner(),
                    first,
                    endOf(query.prefix()));
        }
        for (String key : query.keys()) {
            database.visit(select + "WHERE owner = ? AND key = ?", page::add, query.owner(), utf8(key));
        }
        return new KeyValueQueryResult(query.owner(), 0, bytesOf(query.owner()), page.records, page.complete);
    }

    long bytesOf(String owner) throws SQLException {
        return database.number("SELECT bytes FROM owners WHERE owner = ?", owner);
    }

    /** Collects the records of one page. */
    private static final class PageBuilder {
        private final KeyValueQuery query;
        private final List<KeyValueRecord> records = new ArrayList<>();
        private boolean complete = true;
        private long bytes;

        PageBuilder(KeyValueQuery query) {
            this.query = query;
        }

        boolean add(ResultSet row) throws SQLException {
            if (records.size() >= query.max() || bytes > KeyValueQueryResult.MAX_BYTES) {
                complete = false;
                return false;
            }
            String key = row.getString(5);
            byte[] value = NO_VALUE;
            if (query.values()) {
                if (!(StoreOperationRowReader.verified(row).decode() instanceof StoreOperation.Put put
                        && put.owner().equals(query.owner())
                        && put.key().equals(key))) {
                    throw new StoreDamageException("record " + row.getLong(1) + " is listed under a wrong key");
                }
                value = put.value();
            }
            bytes += key.length() + value.length;
            return records.add(new KeyValueRecord(key, value, row.getInt(6), row.getLong(1), row.getLong(2)));
        }
    }

    private static byte[] utf8(String key) {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns a bound above all keys with this prefix. The byte 0xFF does not occur in UTF-8. */
    private static byte[] endOf(String prefix) {
        byte[] start = utf8(prefix);
        byte[] end = Arrays.copyOf(start, start.length + 1);
        end[start.length] = (byte) 0xFF;
        return end;
    }
}
