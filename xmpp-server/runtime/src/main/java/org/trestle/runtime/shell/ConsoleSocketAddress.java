package org.trestle.runtime.shell;

import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * An address for the console's socket that fits into {@code sockaddr_un}. A longer path is reached through a symbolic link to its
 * directory. The link is in a private directory, and exists only until this object is closed.
 */
final class ConsoleSocketAddress implements Closeable {
    /** Java allows one byte less than Linux. */
    private static final int MAX_PATH_BYTES = 106;

    /** The path of a configured temporary directory may be too long as well. */
    private static final String LINK_PARENT = "/tmp";

    private static final String LINK = "data";

    private final Path path;
    private final @Nullable Path linkDirectory;

    ConsoleSocketAddress(Path socket) throws IOException {
        if (socket.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES) {
            linkDirectory = null;
            path = socket;
            return;
        }
        linkDirectory = Files.createTempDirectory(Path.of(LINK_PARENT), "trestle-socket-");
        path = linkDirectory.resolve(LINK).resolve(socket.getFileName());
        try {
            Files.createSymbolicLink(
                    linkDirectory.resolve(LINK), socket.toAbsolutePath().resolveSibling("."));
        } catch (IOException unwritable) {
            Files.delete(linkDirectory);
            throw unwritable;
        }
    }

    static void connect(SocketChannel channel, Path socket) throws IOException {
        try (ConsoleSocketAddress address = new ConsoleSocketAddress(socket)) {
            channel.connect(address.address());
        }
    }

    UnixDomainSocketAddress address() {
        return UnixDomainSocketAddress.of(path);
    }

    @Override
    public void close() throws IOException {
        if (linkDirectory != null) {
            Files.delete(linkDirectory.resolve(LINK));
            Files.delete(linkDirectory);
        }
    }
}
