package org.trestle.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * Holds a port that refuses TCP connections and UDP datagrams. A fixed port, or one that a test has closed, can belong to another
 * program of the host, such as a quickstart or a concurrent test. The kernel assigns this one to no other socket.
 */
public final class RefusingPort implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 100;
    private static final RefusingPort SHARED = open(InetAddress.getLoopbackAddress());

    private final Socket stream = new Socket();
    private final DatagramSocket datagrams = new DatagramSocket(null);

    private RefusingPort(InetSocketAddress address) throws IOException {
        try {
            // With this option the port may have closing connections, and the test's own TCP server can listen on it.
            stream.setReuseAddress(true);
            stream.bind(address);
            datagrams.bind(new InetSocketAddress(address.getAddress(), port()));
            // The kernel refuses the datagrams of all senders except the peer, and this peer sends none.
            datagrams.connect(datagrams.getLocalSocketAddress());
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns a loopback port that refuses until the JVM exits. No test may listen on it. */
    public static int shared() {
        return SHARED.port();
    }

    /** Holds any port of this address. */
    public static RefusingPort open(InetAddress host) {
        for (int attempt = 1; ; attempt++) {
            try {
                return at(new InetSocketAddress(host, 0));
            } catch (IOException e) {
                // The kernel chooses a port that is free for TCP, which may be in use for UDP.
                if (!(e instanceof BindException) || attempt == MAX_ATTEMPTS) {
                    throw new UncheckedIOException("could not bind a port of " + host + " for both TCP and UDP", e);
                }
            }
        }
    }

    /** Holds this port, and fails if it is in use. */
    public static RefusingPort at(InetSocketAddress address) throws IOException {
        return new RefusingPort(address);
    }

    public int port() {
        return stream.getLocalPort();
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(stream.getLocalAddress(), port());
    }

    @Override
    public void close() throws IOException {
        datagrams.close();
        stream.close();
    }
}
