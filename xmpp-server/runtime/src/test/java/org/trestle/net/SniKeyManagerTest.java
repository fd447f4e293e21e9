package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.Certificates.KeyAndCertificate;
import org.trestle.runtime.pki.InMemoryHandshake;

final class SniKeyManagerTest {
    @Test
    void selectsTheCertificateByServerName() throws Exception {
        SniKeyManager keys = new SniKeyManager(identity("example.com"));
        assertEquals("CN=example.com", shown(keys, "example.net"));
        keys.replace(identity("example.com"), Map.of("example.net", identity("example.net")));
        assertEquals("CN=example.net", shown(keys, "example.net"));
        assertEquals("CN=example.com", shown(keys, "example.org"));
        assertEquals("CN=example.com", shown(keys, null));
        assertEquals("CN=example.net", shown(keys, null, "example.net"), "the stream header selects the certificate");
        assertEquals("CN=example.com", shown(keys, null, "example.org"));
        assertEquals(
                "CN=example.com",
                shown(keys, "example.org", "example.net"),
                "the server name in the handshake takes precedence");
        keys.replace(identity("example.com"), Map.of("bücher.example", identity("xn--bcher-kva.example")));
        assertEquals("CN=xn--bcher-kva.example", shown(keys, "XN--bcher-kva.Example"));
        assertEquals("CN=xn--bcher-kva.example", shown(keys, null, "bücher.example"));
        keys.replace(identity("example.edu"), Map.of());
        assertEquals("CN=example.edu", shown(keys, "example.net"));
    }

    private static ServerIdentity identity(String name) {
        KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(name)), Instant.now(), new SecureRandom());
        return new ServerIdentity(made.key(), List.of(made.certificate()), "a.key", "a.crt", null);
    }

    private static String shown(SniKeyManager keys, @Nullable String asked) throws Exception {
        return shown(keys, asked, null);
    }

    /** Returns the subject of the certificate that the server presents to a client that requests this name. */
    private static String shown(SniKeyManager keys, @Nullable String asked, @Nullable String headerDomain)
            throws Exception {
        SSLContext server = SSLContext.getInstance("TLS");
        server.init(new KeyManager[] {keys}, null, null);
        SSLContext client = SSLContext.getInstance("TLS");
        client.init(null, new TrustManager[] {new AcceptAllTrustManager()}, null);
        SSLEngine serving =
                headerDomain == null ? server.createSSLEngine() : server.createSSLEngine(headerDomain, 5222);
        serving.setUseClientMode(false);
        SSLEngine asking = client.createSSLEngine();
        asking.setUseClientMode(true);
        if (asked != null) {
            SSLParameters parameters = asking.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(asked)));
            asking.setSSLParameters(parameters);
        }
        InMemoryHandshake.handshake(asking, serving);
        X509Certificate certificate = (X509Certificate) asking.getSession().getPeerCertificates()[0];
        return certificate.getSubjectX500Principal().getName();
    }

    /** Accepts any issuer, because the tests inspect only the subject. */
    private static final class AcceptAllTrustManager implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
