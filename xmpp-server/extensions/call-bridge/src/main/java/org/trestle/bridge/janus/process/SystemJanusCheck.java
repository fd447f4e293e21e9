package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether the system-wide Janus service of Debian's package is running. It only reads the kernel's socket
 * tables and opens no connection.
 */
public final class SystemJanusCheck {
    /** A socket in state LISTEN (0A) on port 8188 (1FFC), the default of Janus's WebSocket API. */
    private static final Pattern LISTENER = Pattern.compile("\\s*\\d+: 0+:1FFC \\S+ 0A .*");

    private SystemJanusCheck() {}

    /**
     * Returns a warning if a process listens on all addresses on port 8188, the default of Janus's WebSocket API.
     * Otherwise returns null.
     *
     * @param tables the directory {@code /proc/net}
     */
    public static @Nullable String warning(Path tables) {
        return listens(tables.resolve("tcp")) || listens(tables.resolve("tcp6"))
                ? "port 8188 is open on all addresses, so Debian's own Janus service is probably running. By default it "
                        + "offers its API without authentication, and the call bridge does not need it. Stop it with "
                        + "\"systemctl disable --now janus\""
                : null;
    }

    private static boolean listens(Path table) {
        try (Stream<String> sockets = Files.lines(table)) {
            return sockets.anyMatch(LISTENER.asMatchPredicate());
        } catch (IOException absent) {
            return false; // A host without IPv6 has no table for it.
        }
    }
}
