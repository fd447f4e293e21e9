package org.trestle.store.sqlite;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.util.LibraryLoaderUtil;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;

/**
 * Loads SQLite's native library from the directory that the node has chosen for all native libraries, because the
 * temporary directory may be mounted noexec. The file is deleted at once, so that a killed process leaves nothing behind.
 */
final class SqliteLibrary {
    private static final String NATIVE_DIRECTORY_PROPERTY = "io.netty.native.workdir";
    private static final String LIBRARY_DIRECTORY_PROPERTY = "org.sqlite.lib.path";
    private static final boolean HAS_OWN_LIBRARY = System.getProperty(LIBRARY_DIRECTORY_PROPERTY) != null;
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
                    unpack(directory);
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

    /** The driver would open its JAR by name, but an upgrade may have deleted that before the store's first use. */
    private static void unpack(Path directory) throws IOException {
        String name = LibraryLoaderUtil.getNativeLibName();
        try (InputStream library =
                SQLiteJDBCLoader.class.getResourceAsStream(LibraryLoaderUtil.getNativeLibResourcePath() + "/" + name)) {
            if (library != null && !HAS_OWN_LIBRARY) {
                Files.copy(library, directory.resolve(name));
                System.setProperty(LIBRARY_DIRECTORY_PROPERTY, directory.toString());
            }
        }
    }
}
