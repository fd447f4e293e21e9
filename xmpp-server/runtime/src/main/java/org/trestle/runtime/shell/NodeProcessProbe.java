package org.trestle.runtime.shell;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * Finds out whether a process has locked a data directory. Unlike the console's socket, the lock exists while the node starts
 * and stops, and is visible from other containers. The node itself must not probe, because closing the file would release its lock.
 */
public final class NodeProcessProbe {
    public static final String LOCK_FILE = "lock";

    /** The position of the byte that is probed. Nodes exclude each other with the bytes before it, so a probe cannot fail a start. */
    public static final long PROBED_BYTE = 1;

    /** The advice for a node that holds the lock, but whose console refuses connections. */
    public static final String NO_CONSOLE_REMEDY =
            "wait if it is starting or stopping, which its log shows; restart it if its admin.sock was deleted";

    private NodeProcessProbe() {}

    /** Returns false also if this user may not read the directory. */
    public static boolean isLocked(Path data) {
        try (FileChannel file = FileChannel.open(data.resolve(LOCK_FILE))) {
            return file.tryLock(PROBED_BYTE, 1, true) == null;
        } catch (OverlappingFileLockException inThisProcess) {
            return true;
        } catch (IOException missingOrUnreadable) {
            return false;
        }
    }

    /** Returns whether the console accepts a connection from this user. */
    public static boolean hasConsole(Path data) {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            ConsoleSocketAddress.connect(channel, data.resolve(CommandLineClient.SOCKET));
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    public static String describeNoConsole(Path data) {
        return "the node in ".concat(data.toString()).concat(" is running, but its console is not open");
    }
}
