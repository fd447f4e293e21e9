package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Lets commands and the unit's scripts find the package's node, wherever its data is. */
public final class DataDirectoryLocator {
    private static final String LINK = "data";

    /** The {@code RuntimeDirectory} of {@code trestle.service}, which exists while the node runs. */
    private static final String RUNTIME_DIRECTORY = "/run/trestle";

    private DataDirectoryLocator() {}

    /** Records the data directory if this process is the package's service. */
    public static void publish(Path data) throws IOException {
        if (RUNTIME_DIRECTORY.equals(System.getenv("RUNTIME_DIRECTORY"))) {
            Path link = Path.of(RUNTIME_DIRECTORY, LINK);
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, data);
        }
    }

    /** Returns the data directory for a command without {@code --node}. */
    public static String find() throws IOException {
        String named = System.getenv("TRESTLE_NODE");
        if (named != null && !named.isEmpty()) {
            return named;
        }
        Path link = Path.of(RUNTIME_DIRECTORY, LINK);
        return Files.isSymbolicLink(link)
                ? Files.readSymbolicLink(link).toString()
                : CommandLineClient.DEFAULT_DIRECTORY;
    }
}
