package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where libraries unpack their native code (sockets, BoringSSL). This is the temporary directory,
 * unless that is mounted noexec, as on hardened hosts. Must run before the first native library is loaded.
 */
public final class NativeLibraryDirectory {
    /** The system property that names the directory into which Netty unpacks native libraries. */
    static final String PROPERTY = "io.netty.native.workdir";

    private static final Logger log = LoggerFactory.getLogger(NativeLibraryDirectory.class);
    private static final FileAttribute<?> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private NativeLibraryDirectory() {}

    /**
     * Chooses a directory for this process, unless the operator has set one.
     *
     * @param data the data directory of the node or of the standalone relay
     */
    public static void choose(Path data) {
        if (System.getProperty(PROPERTY) != null) {
            return;
        }
        Path usual = Path.of(System.getProperty("java.io.tmpdir"));
        Path home = Path.of(System.getProperty("user.home"), ".cache", "trestle");
        Path found = firstExecutable(List.of(usual, data.resolve("native"), home));
        if (found == null) {
            log.warn(
                    "cannot execute native libraries from {} (mounted noexec?), {} or {}: the TURN relay "
                            + "cannot start, and XMPP is slower. Set a directory that allows execution: "
                            + "TRESTLE_JAVA_OPTS=-D{}=DIR",
                    usual,
                    data,
                    home,
                    PROPERTY);
        } else if (!found.equals(usual)) {
            System.setProperty(PROPERTY, found.toString());
            log.info("native libraries are unpacked in {}, because they cannot be executed from {}", found, usual);
        }
    }

    /** Returns the first of {@code directories} that allows execution, or null if none does. */
    static @Nullable Path firstExecutable(List<Path> directories) {
        for (Path directory : directories) {
            if (allowsExecution(directory)) {
                return directory;
            }
        }
        return null;
    }

    private static boolean allowsExecution(Path directory) {
        try {
            if (!Files.isDirectory(directory)) {
                Files.createDirectories(directory, OWNER_ONLY);
            }
            Path probe = Files.createTempFile(directory, "trestle", ".so", OWNER_ONLY);
            try {
                // On a file system that is mounted noexec, this is false regardless of the file's permissions.
                return Files.isExecutable(probe);
            } finally {
                Files.delete(probe);
            }
        } catch (IOException | UnsupportedOperationException unusable) {
            log.debug("cannot use {} for native libraries: {}", directory, unusable.toString());
            return false;
        }
    }
}
