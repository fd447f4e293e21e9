package org.trestle.node;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Forwards TCP connections until it is frozen. It then drops everything, including the ends of connections, like a firewall. */
final class FreezingProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private volatile boolean frozen;

    FreezingProxy(InetSocketAddress target) throws IOException {
        threads.submit(() -> {
            while (true) {
                Socket near = listener.accept();
                Socket far = new Socket(target.getAddress(), target.getPort());
                sockets.addAll(List.of(near, far));
                threads.submit(() -> copy(near, far));
                threads.submit(() -> copy(far, near));
            }
        });
    }

    /** Returns whether the end of the input was passed on. */
    private boolean copy(Socket from, Socket to) throws IOException {
        byte[] bytes = new byte[8192];
        for (int length; (length = from.getInputStream().read(bytes)) >= 0 && !frozen; ) {
            to.getOutputStream().write(bytes, 0, length);
        }
        if (!frozen) {
            to.shutdownOutput();
        }
        return !frozen;
    }

    int port() {
        return listener.getLocalPort();
    }

    void freeze() {
        frozen = true;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        threads.shutdown();
    }
}
