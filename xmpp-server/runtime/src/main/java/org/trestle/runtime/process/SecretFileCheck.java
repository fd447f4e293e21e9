package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.jspecify.annotations.Nullable;

/** Checks the permissions of a configuration file that contains passwords. */
public final class SecretFileCheck {
    private SecretFileCheck() {}

    /** Returns a warning for the operator if {@code file} is world-readable, and otherwise null. */
    public static @Nullable String warning(Path file) {
        return warning(file, System.getProperty("user.name"));
    }

    /**
     * Returns a warning if {@code file} is world-readable, and otherwise null. The warning suggests a command that
     * keeps the file readable for {@code user}, the user of this process.
     */
    public static @Nullable String warning(Path file, String user) {
        boolean own;
        try {
            if (!Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
                return null;
            }
            own = Files.getOwner(file).getName().equals(user);
        } catch (IOException | UnsupportedOperationException unknown) {
            // There is nothing to check on a file system without POSIX permissions.
            return null;
        }
        return "every user of this host can read " + file + ", which contains passwords; run \""
                + (own ? "" : "chown " + user + " " + file + " && ") + "chmod o-r " + file + "\"";
    }
}
