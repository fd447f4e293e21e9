package org.trestle.operations.syslog;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A syslog server that receives octet-counted lines (RFC 6587 section 3.4.1) over TCP or TLS. */
final class SyslogServer implements AutoCloseable {
    private final ServerSocket listener;
    private final Thread thread;
    final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private volatile @Nullable Socket connection;

    SyslogServer(ServerSocket listener) {
        this.listener = listener;
        thread = new Thread(this::serve, "syslog-server");
        thread.setDaemon(true);
        thread.start();
    }

    static SyslogServer on(int port) throws IOException {
        return new SyslogServer(new ServerSocket(port, 10, InetAddress.getLoopbackAddress()));
    }

    int port() {
        return listener.getLocalPort();
    }

    private void serve() {
        while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
                connection = socket;
                DataInputStream in = new DataInputStream(socket.getInputStream());
                while (!listener.isClosed()) {
                    int length = 0;
                    for (int next = in.readUnsignedByte(); next != ' '; next = in.readUnsignedByte()) {
                        length = 10 * length + Character.digit(next, 10);
                    }
                    byte[] line = new byte[length];
                    in.readFully(line);
                    lines.add(new String(line, StandardCharsets.UTF_8));
                }
            } catch (IOException gone) {
                lines.add("(" + (listener.isClosed() ? "closed" : "gone") + ")");
            }
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        listener.close();
        Socket open = connection;
        if (open != null) {
            open.close();
        }
        thread.join(); // The port stays in use until the blocked call of accept has returned.
    }
}
