package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.cluster.disk.DurableFiles;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;

/**
 * The certificate of a node that has no other: {@code tls/self.crt} and {@code tls/self.key} (mode 0600) in the data
 * directory. It is created at the first start, and again when the names change or it is about to expire.
 */
public final class SelfSignedIdentityStore {
    private static final Duration RENEWAL_MARGIN = Duration.ofDays(30);

    private final Path directory;
    private final SecureRandom random;

    public SelfSignedIdentityStore(Path data, SecureRandom random) {
        this.directory = data.resolve("tls");
        this.random = random;
    }

    /** Returns the self-signed identity for these names, the first of which is the common name. */
    public ServerIdentity identity(List<String> names, Instant now) throws PkiException {
        return identity(names, List.of(), now);
    }

    /**
     * Returns the self-signed key and certificate for {@code names}, creating them if necessary.
     *
     * @param more additional names to include if a new certificate is created. An existing certificate that lacks them
     *     is kept, because some clients pin its fingerprint.
     */
    public ServerIdentity identity(List<String> names, List<String> more, Instant now) throws PkiException {
        Path key = directory.resolve("self.key");
        Path certificate = directory.resolve("self.crt");
        if (Files.exists(key) && Files.exists(certificate)) {
            ServerIdentity present = TlsIdentityFileReader.read(PkiFile.of(key), PkiFile.of(certificate), null, now);
            if (fits(present.chain().get(0), CertificateSubject.of(names).names(), now)) {
                return present;
            }
        }
        List<String> all =
                Stream.concat(names.stream(), more.stream()).distinct().toList();
        Certificates.KeyAndCertificate created = Certificates.selfSigned(CertificateSubject.of(all), now, random);
        try {
            if (!Files.isDirectory(directory)) {
                Files.createDirectory(
                        directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            }
            DurableFiles.write(key, PemText.write(created.key()));
            DurableFiles.write(certificate, PemText.write(created.certificate()));
        } catch (IOException unwritable) {
            throw new PkiException(
                    directory + " cannot be written: " + unwritable.getMessage()
                            + "; it holds the self-signed certificate",
                    unwritable);
        }
        return TlsIdentityFileReader.read(PkiFile.of(key), PkiFile.of(certificate), null, now);
    }

    private static boolean fits(X509Certificate certificate, List<String> names, Instant now) {
        Set<String> present = Set.copyOf(SubjectAltNames.of(certificate));
        return present.containsAll(names)
                && certificate.getNotAfter().toInstant().isAfter(now.plus(RENEWAL_MARGIN));
    }
}
