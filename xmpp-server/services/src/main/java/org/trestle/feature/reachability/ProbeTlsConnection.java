package org.trestle.feature.reachability;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.trestle.base.io.OutboundGate;

/**
 * A blocking TCP connection for a diagnostic check. Its TLS handshake accepts any certificate, so that the check can
 * report what is wrong with the certificate. The caller must therefore verify the certificate before sending a secret.
 */
public final class ProbeTlsConnection implements Closeable {
    private static final int MAX_RESPONSE_BYTES = 16 << 10;

    private final int timeoutMillis;
    private Socket socket = new Socket();

    public ProbeTlsConnection(Duration timeout) {
        this.timeoutMillis = (int) timeout.toMillis();
    }

    public void connect(InetSocketAddress target) throws IOException {
        OutboundGate.requireOpen();
        socket.connect(target, timeoutMillis);
        socket.setSoTimeout(timeoutMillis);
    }

    /**
     * Performs the TLS handshake and returns the server's certificate chain.
     *
     * @param name the server name to indicate; none is sent for an IP address
     * @param protocols the ALPN protocols, if any
     */
    public List<X509Certificate> startTls(String name, String... protocols) throws IOException {
        SSLContext context;
        try {
            context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        } catch (GeneralSecurityException missing) {
            throw new IOException("this Java runtime does not support TLS", missing);
        }
        SSLSocket secured = (SSLSocket) context.getSocketFactory().createSocket(socket, name, socket.getPort(), true);
        socket = secured;
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(protocols);
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        return Stream.of(secured.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
    }

    /** Sends text, and returns the response once it contains one of {@code endings} or the server has closed. */
    public String exchange(String request, String... endings) throws IOException {
        send(request);
        long deadline = deadline();
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        String response = "";
        while (received.size() < MAX_RESPONSE_BYTES && Stream.of(endings).noneMatch(response::contains)) {
            byte[] chunk = read(deadline);
            if (chunk.length == 0) {
                break;
            }
            received.writeBytes(chunk);
            response = received.toString(StandardCharsets.UTF_8);
        }
        return response;
    }

    /** Returns the negotiated version, such as "TLSv1.3". Requires a completed handshake. */
    public String tlsVersion() {
        return ((SSLSocket) socket).getSession().getProtocol();
    }

    public void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        socket.getOutputStream().flush();
    }

    /** Returns the time by which a response that is awaited from now on must be complete. */
    public long deadline() {
        return System.nanoTime() + timeoutMillis * 1_000_000L;
    }

    /** Returns the next bytes, or none if the server has closed the connection. */
    public byte[] read(long deadline) throws IOException {
        if (System.nanoTime() - deadline > 0) {
            throw new SocketTimeoutException();
        }
        byte[] chunk = new byte[4096];
        return Arrays.copyOf(chunk, Math.max(0, socket.getInputStream().read(chunk)));
    }

    /** Describes a failure in a few words. */
    public static String reason(IOException failure) {
        return failure instanceof SocketTimeoutException ? "no answer" : String.valueOf(failure.getMessage());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
