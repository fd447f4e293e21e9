package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.crypto.HostTrustStore;
import org.trestle.cluster.pki.ClusterCa;

/** Each case runs in its own JVM, because the default trust store is global. */
@Tag("slow")
@Tag("selection")
final class HostTrustStoreTest {
    @TempDir
    Path directory;

    private final X509Certificate company = ClusterCa.create(Instant.now()).certificate();

    /** Prints the serial numbers of the CAs that a library with Java's defaults trusts. */
    public static void main(String[] arguments) throws Exception {
        HostTrustStore.install();
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        for (X509Certificate each : ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()) {
            System.out.println(each.getSerialNumber());
        }
    }

    private boolean trustsTheCompany(String... options) throws Exception {
        String entry = "# a comment\n-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n";
        Path bundle = Files.writeString(
                directory.resolve("bundle.pem"),
                entry.formatted("AAAA")
                        + entry.formatted(Base64.getMimeEncoder().encodeToString(company.getEncoded())));
        ProcessBuilder builder = new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"));
        builder.command().addAll(List.of(options));
        builder.command().add(HostTrustStoreTest.class.getName());
        builder.environment().put("SSL_CERT_FILE", bundle.toString());
        builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output.lines().anyMatch(company.getSerialNumber().toString()::equals);
    }

    @Test
    void librariesTrustTheHostsCasDespiteADamagedOne() throws Exception {
        assertTrue(trustsTheCompany());
    }

    @Test
    void aTrustStoreOfTheOperatorTakesPrecedence() throws Exception {
        assertFalse(trustsTheCompany("-Djavax.net.ssl.trustStore=NONE"));
    }
}
