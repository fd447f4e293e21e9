package org.trestle.deploy.certificates;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * Runs Pebble, the test CA of Let's Encrypt, from Debian's package, with a DNS server that resolves all names to one
 * address.
 */
final class Pebble implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final String PASSWORD = "changeit";

    private final Path folder;
    private final int port;
    private final ServerProcess ca = new ServerProcess();
    private final ServerProcess dns = new ServerProcess();

    /** Uses {@code port} and the next three ports. */
    Pebble(Path folder, int port) {
        Programs.need("pebble", "openssl");
        this.folder = folder;
        this.port = port;
    }

    /** Starts the CA, which validates challenges on the given ports of {@code address}. */
    void start(String address, int httpPort, int tlsPort) throws Exception {
        Shell.run(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=pebble",
                "-addext",
                "subjectAltName=IP:" + HOST,
                "-keyout",
                file("key"),
                "-out",
                file("crt"));
        try (OutputStream out = Files.newOutputStream(Path.of(file("p12")))) {
            own().store(out, PASSWORD.toCharArray());
        }
        Files.writeString(
                Path.of(file("json")), """
                {"pebble": {"listenAddress": "%s", "managementListenAddress": "%s", "certificate": "%s", "privateKey": "%s",
                  "httpPort": %d, "tlsPort": %d}}
                """.formatted(at(0), at(1), file("crt"), file("key"), httpPort, tlsPort));
        ProcessBuilder names = new ProcessBuilder(
                "pebble-challtestsrv", "-dns01=" + at(2), "-management=" + at(3), "-defaultIPv4=" + address);
        names.command().addAll(List.of("-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="));
        dns.start(names, Path.of(file("log")));
        ProcessBuilder pebble = new ProcessBuilder("pebble", "-strict", "-config", file("json"), "-dnsserver", at(2));
        pebble.environment().put("PEBBLE_VA_NOSLEEP", "1");
        ca.start(pebble, Path.of(file("log")));
        dns.awaitPort(new InetSocketAddress(HOST, port + 2));
        ca.awaitPort(new InetSocketAddress(HOST, port));
    }

    String directory() {
        return "https://" + at(0) + "/dir";
    }

    /** Returns the JVM options that make a node trust {@link #directory}. */
    String trust() {
        return "-Djavax.net.ssl.trustStore=" + file("p12") + " -Djavax.net.ssl.trustStorePassword=" + PASSWORD;
    }

    /** Returns a client context that trusts only the root of the issued certificates. */
    SSLContext client() throws IOException, GeneralSecurityException {
        HttpsURLConnection root = (HttpsURLConnection)
                URI.create("https://" + at(1) + "/roots/0").toURL().openConnection();
        root.setSSLSocketFactory(trusting(own()).getSocketFactory());
        try (InputStream in = root.getInputStream()) {
            return trusting(storeOf(in.readAllBytes()));
        }
    }

    String log() throws IOException {
        return Files.readString(Path.of(file("log")));
    }

    private KeyStore own() throws IOException, GeneralSecurityException {
        return storeOf(Files.readAllBytes(Path.of(file("crt"))));
    }

    private static KeyStore storeOf(byte[] certificate) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry(
                "trusted",
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate)));
        return store;
    }

    private static SSLContext trusting(KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    private String at(int offset) {
        return HOST + ":" + (port + offset);
    }

    private String file(String ending) {
        return folder.resolve("pebble." + ending).toString();
    }

    @Override
    public void close() throws IOException {
        ca.stop();
        dns.stop();
    }
}
