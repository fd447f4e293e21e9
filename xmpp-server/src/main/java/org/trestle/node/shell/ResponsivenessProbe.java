package org.trestle.node.shell;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks that a node responds before a command is sent to it. The socket of a frozen node still accepts data, and the
 * node would execute the command when it continues. The probe therefore opens a connection that sends nothing, which a
 * running node closes immediately.
 */
public final class ResponsivenessProbe extends Thread {
    /**
     * The timeout of the probe, which is longer than a busy node needs, and shorter than the timeouts of monitoring
     * systems.
     */
    private static final long TIMEOUT_MILLIS = 2500;

    private final Path socket;

    private ResponsivenessProbe(Path socket) {
        super("pulse");
        this.socket = socket;
        setDaemon(true);
    }

    /**
     * Returns false if a node owns the data directory and does not respond. If there is no node, the caller's own
     * connection attempt reports the reason.
     */
    public static boolean responds(Path directory) {
        ResponsivenessProbe probe = new ResponsivenessProbe(directory.resolve(ConsoleClient.SOCKET));
        probe.start();
        try {
            probe.join(TIMEOUT_MILLIS);
        } catch (InterruptedException exception) {
            Thread.currentThread().interrupt();
        }
        boolean responded = !probe.isAlive();
        probe.interrupt();
        return responded;
    }

    @Override
    public void run() {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(socket));
            channel.shutdownOutput();
            channel.read(ByteBuffer.allocate(1)); // A running node closes the connection.
        } catch (IOException failure) {
            return;
        }
    }

    /** Returns the message for a node that does not respond. */
    public static String description(Path directory) {
        return "the node in ".concat(directory.toString()).concat(" runs, but does not answer");
    }

    public static String remedy(Path directory) {
        String restart = "restart it";
        try {
            String process = new String(Files.readAllBytes(directory.resolve("lock")), StandardCharsets.UTF_8);
            return process.isEmpty()
                    ? restart
                    : "if its process was stopped, \"kill -CONT "
                            .concat(process)
                            .concat("\" continues it; otherwise ")
                            .concat(restart);
        } catch (IOException unknown) {
            return restart;
        }
    }
}
