package org.trestle.base.crypto;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.Provider;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Java's default trust store, extended by the CAs of the operating system. Only a distribution's own Java knows those, and
 * the bundled runtime has no others. As a type of key store, it also applies to the libraries that create their own TLS
 * contexts, and it is read only when the first of them needs it.
 */
public final class HostTrustStore extends KeyStoreSpi {
    private static final Logger log = LoggerFactory.getLogger(HostTrustStore.class);
    private static final String TYPE = "TrestleHostCAs";
    private static final String PROPERTY = "javax.net.ssl.trustStore";

    /** The PEM bundles of Debian, Red Hat, SUSE and Alpine. */
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

    private final Map<String, Certificate> certificates = new HashMap<>();

    /** Only the security provider creates instances. */
    public HostTrustStore() {}

    private static final class HostProvider extends Provider {
        private static final long serialVersionUID = 1;

        HostProvider() {
            super(TYPE, "1", "The CAs of this host");
            put("KeyStore." + TYPE, HostTrustStore.class.getName());
        }
    }

    /** Makes this the default trust store, unless the operator has chosen one with Java's properties. Idempotent and thread-safe. */
    public static void install() {
        synchronized (HostTrustStore.class) {
            if (System.getProperty(PROPERTY) != null || System.getProperty(PROPERTY + "Type") != null) {
                return;
            }
            Path bundle =
                    firstReadable(Stream.concat(Stream.ofNullable(System.getenv("SSL_CERT_FILE")), BUNDLES.stream())
                            .map(Path::of));
            if (bundle != null) {
                Security.addProvider(new HostProvider());
                System.setProperty(PROPERTY + "Type", TYPE);
                System.setProperty(PROPERTY, bundle.toString());
            } else if (javaStore() == null) {
                log.warn("this host has no trusted CAs; install the package ca-certificates, or set SSL_CERT_FILE");
            }
        }
    }

    private static @Nullable Path javaStore() {
        return firstReadable(Stream.of("jssecacerts", "cacerts")
                .map(name -> Path.of(System.getProperty("java.home"), "lib", "security", name)));
    }

    private static @Nullable Path firstReadable(Stream<Path> files) {
        return files.filter(file -> Files.isRegularFile(file) && Files.isReadable(file))
                .findFirst()
                .orElse(null);
    }

    @Override
    public void engineLoad(@Nullable InputStream bundle, char @Nullable [] password)
            throws IOException, CertificateException {
        Set<Certificate> all = new HashSet<>(javaCertificates(password));
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        Matcher pem =
                CERTIFICATE.matcher(bundle == null ? "" : new String(bundle.readAllBytes(), StandardCharsets.US_ASCII));
        while (pem.find()) {
            try {
                all.add(factory.generateCertificate(
                        new ByteArrayInputStream(pem.group().getBytes(StandardCharsets.US_ASCII))));
            } catch (CertificateException unreadable) {
                log.warn("ignoring a certificate in {}: {}", System.getProperty(PROPERTY), unreadable.getMessage());
            }
        }
        certificates.clear();
        all.forEach(each -> certificates.put(Integer.toString(certificates.size()), each));
    }

    private static List<Certificate> javaCertificates(char @Nullable [] password) {
        Path file = javaStore();
        List<Certificate> found = new ArrayList<>();
        if (file != null) {
            try {
                KeyStore store = KeyStore.getInstance(file.toFile(), password);
                for (String alias : Collections.list(store.aliases())) {
                    if (store.isCertificateEntry(alias)) {
                        found.add(store.getCertificate(alias));
                    }
                }
            } catch (IOException | GeneralSecurityException unreadable) {
                log.warn("ignoring the CAs in {}: {}", file, unreadable.getMessage());
            }
        }
        return found;
    }

    @Override
    public Enumeration<String> engineAliases() {
        return Collections.enumeration(certificates.keySet());
    }

    @Override
    public @Nullable Certificate engineGetCertificate(String alias) {
        return certificates.get(alias);
    }

    @Override
    public @Nullable String engineGetCertificateAlias(Certificate certificate) {
        return certificates.keySet().stream()
                .filter(alias -> certificate.equals(certificates.get(alias)))
                .findFirst()
                .orElse(null);
    }

    @Override
    public boolean engineContainsAlias(String alias) {
        return certificates.containsKey(alias);
    }

    @Override
    public boolean engineIsCertificateEntry(String alias) {
        return certificates.containsKey(alias);
    }

    @Override
    public int engineSize() {
        return certificates.size();
    }

    @Override
    public boolean engineIsKeyEntry(String alias) {
        return false;
    }

    @Override
    public @Nullable Key engineGetKey(String alias, char[] password) {
        return null;
    }

    @Override
    public Certificate @Nullable [] engineGetCertificateChain(String alias) {
        return null;
    }

    @Override
    public @Nullable Date engineGetCreationDate(String alias) {
        return null;
    }

    @Override
    public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain)
            throws KeyStoreException {
        throw readOnly();
    }

    @Override
    public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain) throws KeyStoreException {
        throw readOnly();
    }

    @Override
    public void engineSetCertificateEntry(String alias, Certificate certificate) throws KeyStoreException {
        throw readOnly();
    }

    @Override
    public void engineDeleteEntry(String alias) throws KeyStoreException {
        throw readOnly();
    }

    @Override
    public void engineStore(OutputStream stream, char[] password) throws IOException {
        throw new IOException(readOnly());
    }

    private static KeyStoreException readOnly() {
        return new KeyStoreException("the host's trust store is read-only");
    }
}
