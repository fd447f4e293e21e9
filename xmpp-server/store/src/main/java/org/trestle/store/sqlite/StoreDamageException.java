package org.trestle.store.sqlite;

import java.sql.SQLException;

/** Reports that the content of the store's file is wrong, as opposed to a failure of the disk or a lack of space. */
public final class StoreDamageException extends SQLException {
    private static final long serialVersionUID = 1L;
    private static final int SQLITE_CORRUPT = 11;
    private static final int SQLITE_CONSTRAINT = 19;
    private static final int SQLITE_NOTADB = 26;

    StoreDamageException(String message) {
        super(message, null, SQLITE_CORRUPT);
    }

    /**
     * Returns whether a failure is this exception or SQLite's own report of a damaged file. A violated constraint
     * counts too, because no operation violates one in an intact file.
     */
    public static boolean isDamage(Throwable failure) {
        return failure instanceof SQLException sql
                && (sql.getErrorCode() == SQLITE_CORRUPT
                        || sql.getErrorCode() == SQLITE_NOTADB
                        || sql.getErrorCode() == SQLITE_CONSTRAINT);
    }
}
