package org.trestle.store.sqlite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteJDBCLoader;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;

/**
 * Loads SQLite's native library from the directory that the node has chosen for all native libraries, because the
 * temporary directory may be mounted noexec. The file is deleted at once, so that a killed process leaves nothing behind.
 */
final class SqliteLibrary {
    private static final String NATIVE_DIRECTORY_PROPERTY = "io.netty.native.workdir";
    private static final Object LOCK = new Object();
    private static boolean loaded;

    private SqliteLibrary() {}

    static void load() throws SQLException {
        synchronized (LOCK) {
            if (loaded) {
                return;
            }
            Path parent = Path.of(System.getProperty(NATIVE_DIRECTORY_PROPERTY, System.getProperty("java.io.tmpdir")));
            try {
                Path directory = Files.createTempDirectory(parent, "trestle-sqlite");
                try {
                    System.setProperty("org.sqlite.tmpdir", directory.toString());
                    loaded = SQLiteJDBCLoader.initialize();
                } finally {
                    DurableFiles.deleteTree(directory);
                }
            } catch (Exception | UnsatisfiedLinkError failure) {
                throw new SQLException(
                        "cannot load SQLite from " + parent + " (" + FailureCauses.describe(failure)
                                + "); set a writable directory that allows execution with TRESTLE_JAVA_OPTS=-D"
                                + NATIVE_DIRECTORY_PROPERTY + "=DIR",
                        failure);
            }
        }
    }
}
