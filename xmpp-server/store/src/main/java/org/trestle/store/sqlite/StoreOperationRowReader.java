package org.trestle.store.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.trestle.store.codec.SequencedOperation;

/** Reads the columns that the tables of records, keyed records and deletions have in common. */
final class StoreOperationRowReader {
    static final String COLUMNS = "sequence, time, checksum, body";

    private StoreOperationRowReader() {}

    /** Returns the operation in a row that starts with {@link #COLUMNS}, after verifying its checksum. */
    static SequencedOperation verified(ResultSet row) throws SQLException {
        long sequence = row.getLong(1);
        byte[] body = row.getBytes(4);
        if (body == null) {
            throw new StoreDamageException("record " + sequence + " is missing");
        }
        SequencedOperation operation = new SequencedOperation(sequence, row.getLong(2), body);
        if (operation.checksum() != row.getInt(3)) {
            throw new StoreDamageException("record " + sequence + " has a wrong checksum");
        }
        return operation;
    }
}
