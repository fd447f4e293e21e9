package org.trestle.store.blob;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Creates TLS sockets that can be closed while a write is blocked. Without a linger time, the JDK's {@code close} waits
 * for that write, so a timeout could not end an upload to a server that has stopped reading.
 */
final class AbortableTlsSocketFactory extends SSLSocketFactory {
    private static final int LINGER_SECONDS = 1;

    private final SSLSocketFactory factory;

    AbortableTlsSocketFactory(SSLSocketFactory factory) {
        this.factory = factory;
    }

    private static Socket abortable(Socket socket) throws IOException {
        socket.setSoLinger(true, LINGER_SECONDS);
        return socket;
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return factory.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return factory.getSupportedCipherSuites();
    }

    /**
     * {@code HttpsURLConnection} connects a plain socket and passes it to this method, because this factory creates no
     * unconnected sockets.
     */
    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        return abortable(factory.createSocket(plain, host, port, autoClose));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return abortable(factory.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localAddress, int localPort) throws IOException {
        return abortable(factory.createSocket(host, port, localAddress, localPort));
    }

    @Override
    public Socket createSocket(InetAddress address, int port) throws IOException {
        return abortable(factory.createSocket(address, port));
    }

    @Override
    public Socket createSocket(InetAddress address, int port, InetAddress localAddress, int localPort)
            throws IOException {
        return abortable(factory.createSocket(address, port, localAddress, localPort));
    }
}
