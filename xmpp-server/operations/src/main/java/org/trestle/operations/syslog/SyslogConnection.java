package org.trestle.operations.syslog;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.trestle.base.io.OutboundGate;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.runtime.settings.LocalSyslogSettings.Server;
import org.trestle.runtime.settings.LocalSyslogSettings.Transport;

/** A blocking connection to a syslog server. */
interface SyslogConnection extends Closeable {
    int TIMEOUT_MILLIS = (int) Duration.ofSeconds(5).toMillis();
    String TRUST_REMEDY = "to trust that certificate authority, pass its certificate to \"syslog server add "
            + "<host> [<port>] <bundle>\"";

    void send(byte[] line) throws IOException;

    /** Throws if the server closed the connection while it was idle. */
    default void check() throws IOException {}

    static SyslogConnection open(Server server) throws IOException {
        OutboundGate.requireOpen();
        InetAddress address = InetAddress.getByName(server.host());
        InetSocketAddress target = new InetSocketAddress(address, server.port());
        if (server.transport() == Transport.UDP) {
            return new Datagrams(target);
        }
        Socket plain = new Socket();
        try {
            plain.connect(target, TIMEOUT_MILLIS);
            plain.setSoTimeout(TIMEOUT_MILLIS);
            return new Stream(server.transport() == Transport.TLS ? secured(plain, server) : plain);
        } catch (IOException failed) {
            plain.close();
            throw failed;
        }
    }

    private static SSLSocket secured(Socket plain, Server server) throws IOException {
        SSLSocket socket = (SSLSocket) RemoteServerTrustManager.context(server.trust(), TRUST_REMEDY)
                .getSocketFactory()
                .createSocket(plain, server.host(), server.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        // Make the handshake verify the server's host name.
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /** The UDP transport (RFC 5426), which sends each line as one datagram. */
    final class Datagrams implements SyslogConnection {
        private static final int ICMP_WAIT_MILLIS = 500;

        private final DatagramSocket socket;
        private boolean first = true;

        Datagrams(InetSocketAddress target) throws IOException {
            socket = new DatagramSocket();
            // The socket is connected because only a connected UDP socket reports ICMP errors.
            socket.connect(target);
        }

        /**
         * Sends a line. After the first datagram, waits briefly for an ICMP error that shows that the port is closed.
         */
        @Override
        public void send(byte[] line) throws IOException {
            socket.send(new DatagramPacket(line, line.length));
            if (first) {
                first = false;
                socket.setSoTimeout(ICMP_WAIT_MILLIS);
                try {
                    socket.receive(new DatagramPacket(new byte[1], 1));
                } catch (SocketTimeoutException failure) {
                    return;
                }
            }
        }

        @Override
        public void close() {
            socket.close();
        }
    }

    /** The TCP and TLS transports (RFC 6587 section 3.4.1, RFC 5425), which prefix each line with its length. */
    final class Stream implements SyslogConnection {
        private final Socket socket;

        Stream(Socket socket) {
            this.socket = socket;
        }

        @Override
        public void send(byte[] line) throws IOException {
            ByteArrayOutputStream frame = new ByteArrayOutputStream(line.length + 5);
            frame.writeBytes((line.length + " ").getBytes(StandardCharsets.US_ASCII));
            frame.writeBytes(line);
            socket.getOutputStream().write(frame.toByteArray());
        }

        /**
         * Throws if the server has closed the connection. Syslog servers never send data, so a short read reveals a
         * close. Without this check, the next line would be silently lost.
         */
        @Override
        public void check() throws IOException {
            socket.setSoTimeout(1);
            try {
                if (socket.getInputStream().read() < 0) {
                    throw new IOException("the server has closed the connection");
                }
            } catch (SocketTimeoutException failure) {
                return;
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
