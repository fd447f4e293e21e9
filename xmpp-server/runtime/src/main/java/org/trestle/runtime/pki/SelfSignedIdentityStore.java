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
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;

/**
 * The certificate of a node that has no other: {@code tls/self.crt} and {@code tls/self.key} (mode 0600) in the data
 * directory. It is created at the first start, and again when the names change or it is about to expire. Its successor is
 * created half a year earlier, as {@code tls/next.crt}, so that call bridges and connectors know its fingerprint in time.
 */
public final class SelfSignedIdentityStore {
    private static final Duration RENEWAL_MARGIN = Duration.ofDays(30);
    private static final Duration ANNOUNCEMENT_PERIOD = RENEWAL_MARGIN.plusDays(180);
    private static final String CURRENT = "self";
    private static final String NEXT = "next";

    private final Path directory;
    private final SecureRandom random;
    private volatile @Nullable X509Certificate successor;

    public SelfSignedIdentityStore(Path data, SecureRandom random) {
        this.directory = data.resolve("tls");
        this.random = random;
    }

    /** Returns the self-signed identity for these names, the first of which is the common name. */
    public ServerIdentity identity(List<String> names, Instant now) throws PkiException {
        return identity(names, List.of(), now, now);
    }

    /**
     * Returns the self-signed key and certificate for {@code names}, creating them if necessary.
     *
     * @param more additional names to include if a new certificate is created. An existing certificate that lacks them
     *     is kept, because some clients pin its fingerprint.
     * @param confirmed the time by which a certificate is replaced, so that a jump of the clock does not lock those clients out
     */
    public ServerIdentity identity(List<String> names, List<String> more, Instant now, Instant confirmed)
            throws PkiException {
        List<String> required = CertificateSubject.of(names).names();
        CertificateSubject subject = CertificateSubject.of(
                Stream.concat(names.stream(), more.stream()).distinct().toList());
        ServerIdentity next = read(NEXT, now);
        if (next != null && !fits(next.certificate(), required, now, confirmed)) {
            next = null;
        }
        ServerIdentity present = read(CURRENT, now);
        if (present == null || !fits(present.certificate(), required, now, confirmed)) {
            present = write(
                    CURRENT,
                    next == null
                            ? Certificates.selfSigned(subject, now, random)
                            : new Certificates.KeyAndCertificate(next.key(), next.certificate()),
                    now);
        }
        if (!endsWithin(present.certificate(), ANNOUNCEMENT_PERIOD, confirmed)) {
            next = null;
        } else if (next == null || next.certificate().equals(present.certificate())) {
            next = write(NEXT, Certificates.selfSigned(subject, now, random), now);
        }
        successor = next == null ? null : next.certificate();
        return present;
    }

    /** Returns the certificate that will replace the one which {@link #identity} has last returned, if it exists yet. */
    public @Nullable X509Certificate successor() {
        return successor;
    }

    private @Nullable ServerIdentity read(String name, Instant now) throws PkiException {
        Path key = directory.resolve(name + ".key");
        Path certificate = directory.resolve(name + ".crt");
        return Files.exists(key) && Files.exists(certificate)
                ? TlsIdentityFileReader.read(PkiFile.of(key), PkiFile.of(certificate), null, now)
                : null;
    }

    private ServerIdentity write(String name, Certificates.KeyAndCertificate created, Instant now) throws PkiException {
        try {
            DurableFiles.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            // A crash must not leave a key beside another key's certificate.
            DurableFiles.delete(directory.resolve(name + ".crt"));
            DurableFiles.write(directory.resolve(name + ".key"), PemText.write(created.key()));
            DurableFiles.write(directory.resolve(name + ".crt"), PemText.write(created.certificate()));
        } catch (IOException unwritable) {
            throw new PkiException(
                    directory + " cannot be written: " + unwritable.getMessage()
                            + "; it holds the self-signed certificate",
                    unwritable);
        }
        return Objects.requireNonNull(read(name, now));
    }

    private static boolean endsWithin(X509Certificate certificate, Duration period, Instant now) {
        return !certificate.getNotAfter().toInstant().isAfter(now.plus(period));
    }

    private static boolean fits(X509Certificate certificate, List<String> names, Instant now, Instant confirmed) {
        Set<String> present = Set.copyOf(SubjectAltNames.of(certificate));
        return present.containsAll(names)
                && !certificate.getNotBefore().toInstant().isAfter(now)
                && !endsWithin(certificate, RENEWAL_MARGIN, confirmed);
    }
}
