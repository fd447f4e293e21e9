package org.trestle.runtime.shell;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks that a node responds before a command is sent to it. A paused node's socket would accept the command, and the
 * node would execute it late, after it resumes. The probe opens a connection and sends nothing; a running node closes
 * that connection immediately.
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
     * Returns false only if a node is running in the data directory but does not respond. Returns true if there is no
     * node, so that the caller's own connection attempt reports that error.
     */
    public static boolean responds(Path directory) {
        ResponsivenessProbe probe = new ResponsivenessProbe(directory.resolve(CommandLineClient.SOCKET));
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
            ConsoleSocketAddress.connect(channel, socket);
            channel.shutdownOutput();
            // This read returns as soon as a responsive node closes the connection.
            channel.read(ByteBuffer.allocate(1));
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
