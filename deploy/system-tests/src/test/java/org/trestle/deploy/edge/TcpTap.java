package org.trestle.deploy.edge;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Forwards TCP connections, and records the first bytes that each client sends. */
final class TcpTap implements AutoCloseable {
    private final ServerSocket listener;
    private final Thread acceptor;
    private final InetSocketAddress target;
    private final int recordedBytes;
    private final List<byte[]> recorded = new CopyOnWriteArrayList<>();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /** Listens at the address, on the target's port number. */
    TcpTap(String address, InetSocketAddress target, int recordedBytes) throws IOException {
        this.listener = new ServerSocket(target.getPort(), 50, InetAddress.getByName(address));
        this.target = target;
        this.recordedBytes = recordedBytes;
        this.acceptor = inBackground(() -> {
            while (true) {
                Socket client = listener.accept();
                inBackground(() -> forward(client));
            }
        });
    }

    List<byte[]> recorded() {
        return recorded;
    }

    private void forward(Socket client) throws IOException {
        try (client;
                Socket server = new Socket(target.getAddress(), target.getPort())) {
            sockets.addAll(List.of(client, server));
            inBackground(() -> {
                try (client) {
                    server.getInputStream().transferTo(client.getOutputStream());
                }
            });
            byte[] first = client.getInputStream().readNBytes(recordedBytes);
            recorded.add(first);
            server.getOutputStream().write(first);
            client.getInputStream().transferTo(server.getOutputStream());
        }
    }

    /** Work on sockets, which ends with an exception when one of them is closed. */
    interface SocketTask {
        void run() throws IOException;
    }

    static Thread inBackground(SocketTask task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                // Either side may end a connection at any time.
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        // The port stays in use until the blocked call of accept has returned.
        Uninterruptibles.joinUninterruptibly(acceptor);
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
