package org.trestle.admin.certificates;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.pki.CertificateChecks;
import org.trestle.runtime.pki.CertificateSourceFiles;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.EncryptedKeys;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Loads the key and certificate that a command specifies as {@code <key-file> [<crt-file>] [<crt-bundle>] [--force]}. A single
 * file must contain both.
 */
public final class TlsIdentityArgumentLoader {
    static final String FORCE = "--force";

    private final PkiFileResolver files;
    private final CertificateValidator validator;

    public TlsIdentityArgumentLoader(PkiFileResolver files, CertificateValidator validator) {
        this.files = files;
        this.validator = validator;
    }

    /**
     * A matching set of files.
     *
     * @param files the key file, the certificate file and the optional bundle
     */
    public record LoadedIdentity(List<PkiFile> files, ServerIdentity identity) {

        /**
         * Returns the key and certificate in the form that is replicated to all nodes, labelled with the operator's
         * file names.
         */
        public HostedDomain.Identity packed() {
            return DomainCertificateRenewer.pack(
                    identity, identity.keyFile(), identity.certificateFile(), identity.bundleFile());
        }
    }

    /**
     * Returns the paths of the key and certificate files, so that the node can watch them for renewals. Warns the
     * operator if this node cannot read one of them.
     */
    public static List<String> sources(ConsoleRequest request, LoadedIdentity found) {
        return CertificateSourceFiles.sources(request, found.files());
    }

    /**
     * Reads the key and certificate files that the command's arguments name, starting at the index {@code first}. Fails
     * if clients would reject the certificate, unless {@code --force} is given.
     *
     * @param domain the domain that clients expect; null if there is no specific one
     */
    public LoadedIdentity find(ConsoleRequest request, int first, @Nullable String domain)
            throws ConsoleException, IOException {
        List<PkiFile> found = new ArrayList<>();
        for (String name :
                request.arguments().subList(first, request.arguments().size())) {
            found.add(files.find(request.terminal(), name));
        }
        try {
            if (found.size() == 1) {
                requireKeyAndCertificate(found.get(0));
                found.add(found.get(0));
            }
            ServerIdentity identity = identity(found);
            List<String> objections = validator.objections(identity, domain, Instant.now());
            if (!objections.isEmpty() && !request.has(FORCE)) {
                throw new ConsoleException("clients would refuse " + identity.certificateFile() + ": "
                        + String.join("; ", objections) + "; nothing was changed (" + FORCE + " installs it anyway)");
            }
            String warning = CertificateChecks.chainWarning(identity, Instant.now());
            if (warning != null) {
                request.progress(warning);
            }
            return new LoadedIdentity(found, identity);
        } catch (PkiException unusable) {
            throw new ConsoleException(unusable.getMessage() + "; nothing was changed", unusable);
        }
    }

    /**
     * Builds the identity, with the copies that "pki unlock" stored on the node in place of encrypted files. The copy of a
     * key needs no proof of its origin, because it must match the certificate.
     */
    private ServerIdentity identity(List<PkiFile> found) throws PkiException {
        PkiFile givenKey = found.get(0);
        found.set(0, unlocked(givenKey, EncryptedKeys.KEY));
        found.set(1, unpackedCertificates(found.get(1)));
        try {
            return TlsIdentityFileReader.read(
                    found.get(0), found.get(1), found.size() > 2 ? found.get(2) : null, Instant.now());
        } catch (PkiException unusable) {
            if (!EncryptedKeys.isCopyOf(found.get(0), givenKey)) {
                givenKey.key(); // For an encrypted key, this throws the more helpful advice to unlock it.
            }
            throw unusable;
        }
    }

    /** Only PKCS #12 encrypts certificates. A copy with the right name may come from the file that this one renews. */
    private PkiFile unpackedCertificates(PkiFile given) throws PkiException {
        if (!given.isPkcs12()) {
            return given;
        }
        PkiFile copy = unlocked(given, EncryptedKeys.CERTIFICATE);
        if (!EncryptedKeys.isCopyOf(copy, given)) {
            throw given.lockedPkcs12();
        }
        return copy;
    }

    private static void requireKeyAndCertificate(PkiFile only) throws PkiException {
        if (only.isPkcs12()) {
            return;
        }
        List<Object> objects = only.objects();
        boolean hasKey =
                objects.stream().anyMatch(each -> each instanceof PrivateKeyInfo || EncryptedKeys.isEncrypted(each));
        if (!hasKey || objects.stream().noneMatch(X509CertificateHolder.class::isInstance)) {
            throw new PkiException(only.name() + " holds no " + (hasKey ? "certificate" : "private key")
                    + "; give the key's file and then the certificate's, or one file with both");
        }
    }

    private PkiFile unlocked(PkiFile file, String ending) throws PkiException {
        String name = EncryptedKeys.unlockedName(file, ending);
        PkiFile kept = name == null ? null : files.onNode(name);
        return kept == null ? file : kept;
    }

    /**
     * Warns the operator if the certificate lacks this node's host name or the name of a served domain. These are only
     * warnings, because clients of the primary domain can still connect.
     *
     * @param published the host name that the command "dns expected" proposes for a node that has only an IP address;
     *     null while there is no domain
     * @param domains the domains that have no certificate of their own
     */
    public void warnAboutMissingNames(
            ConsoleRequest request, LoadedIdentity found, @Nullable String published, List<String> domains) {
        ServerIdentity own = found.identity();
        String missing = validator.missingName(own);
        if (missing != null) {
            request.progress(missing);
        } else if (validator.host() == null && published != null && !own.covers(published)) {
            request.progress("the certificate " + own.certificateFile() + " is not for " + published
                    + ", this node's name in \"trestle dns expected\": call bridges and browsers that use "
                    + "this name refuse it");
        }
        domains.stream()
                .filter(domain -> !own.covers(domain))
                .forEach(domain -> request.progress("the certificate " + own.certificateFile() + " is not for " + domain
                        + ", so its clients refuse it; \"xmpp multi_domain add " + domain
                        + " <key> <crt>\" gives the domain one of its own"));
    }

    /**
     * Copies the key and certificate files to the node's storage. Also records their original paths if the node can
     * read the files there.
     */
    public LocalNodeSettings.Certificate install(ConsoleRequest request, LoadedIdentity found) throws ConsoleException {
        List<PkiFile> installed = found.files();
        try {
            return new LocalNodeSettings.Certificate(
                    installed.get(0).name(),
                    installed.get(1).name(),
                    installed.size() > 2 ? installed.get(2).name() : null,
                    files.area().install(installed),
                    CertificateSourceFiles.sources(request, installed));
        } catch (PkiException unwritable) {
            throw new ConsoleException(unwritable.getMessage() + "; nothing was changed", unwritable);
        }
    }

    /** Returns the identity that a command would now load from these files. */
    public static ServerIdentity read(PkiFile key, PkiFile chain) throws PkiException {
        return TlsIdentityFileReader.read(key, chain, null, Instant.now());
    }
}
