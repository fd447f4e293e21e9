package org.trestle.operations.certificates.acme;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.ASN1OctetString;
import org.trestle.net.SubjectAltNames;

/** Validates a name as a CA does, with HTTP-01 (RFC 8555 8.3) or TLS-ALPN-01 (RFC 8737 3). */
final class ChallengeValidator {
    private static final int TIMEOUT = 5000;
    private static final String ACME_IDENTIFIER = "1.3.6.1.5.5.7.1.31";

    private final Map<String, List<Integer>> ports;
    private final AtomicInteger next = new AtomicInteger();

    ChallengeValidator(Map<String, List<Integer>> ports) {
        this.ports = ports;
    }

    void validate(String type, String name, String token, String authorization) throws AcmeServer.Problem {
        List<Integer> all = ports.getOrDefault(type, List.of());
        if (all.isEmpty()) {
            throw new AcmeServer.Problem("dns", "no valid A records found for " + name);
        }
        int port = all.get(next.getAndIncrement() % all.size());
        try {
            if (type.equals("http-01")) {
                http(port, token, authorization);
            } else {
                tls(port, name, authorization);
            }
        } catch (IOException | GeneralSecurityException failed) {
            throw new AcmeServer.Problem("connection", "127.0.0.1: " + failed.getMessage());
        }
    }

    private static void http(int port, String token, String authorization) throws IOException, AcmeServer.Problem {
        HttpURLConnection asked =
                (HttpURLConnection) URI.create("http://127.0.0.1:" + port + "/.well-known/acme-challenge/" + token)
                        .toURL()
                        .openConnection();
        asked.setInstanceFollowRedirects(false);
        asked.setConnectTimeout(TIMEOUT);
        asked.setReadTimeout(TIMEOUT);
        String answer = asked.getResponseCode() == 200
                ? new String(asked.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
                : "status " + asked.getResponseCode();
        if (!answer.equals(authorization)) {
            throw new AcmeServer.Problem("unauthorized", "Invalid response from 127.0.0.1: " + answer);
        }
    }

    private static void tls(int port, String name, String authorization)
            throws IOException, GeneralSecurityException, AcmeServer.Problem {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new AcceptAllTrustManager()}, null);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(TIMEOUT);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(name)));
            parameters.setApplicationProtocols(new String[] {"acme-tls/1"});
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            byte[] extension = shown.getExtensionValue(ACME_IDENTIFIER);
            byte[] digest =
                    MessageDigest.getInstance("SHA-256").digest(authorization.getBytes(StandardCharsets.US_ASCII));
            boolean right = "acme-tls/1".equals(socket.getApplicationProtocol())
                    && SubjectAltNames.all(shown).equals(List.of(name))
                    && shown.getCriticalExtensionOIDs().contains(ACME_IDENTIFIER)
                    && MessageDigest.isEqual(
                            digest,
                            ASN1OctetString.getInstance(ASN1OctetString.getInstance(extension)
                                            .getOctets())
                                    .getOctets());
            if (!right) {
                throw new AcmeServer.Problem("unauthorized", "Incorrect validation certificate for " + name);
            }
            if (socket.getInputStream().read() >= 0) {
                throw new AcmeServer.Problem("unauthorized", "there is something after the handshake");
            }
        }
    }

    private static final class AcceptAllTrustManager extends javax.net.ssl.X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, java.net.Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, java.net.Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, javax.net.ssl.SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, javax.net.ssl.SSLEngine engine) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
