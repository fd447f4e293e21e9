package org.trestle.runtime.pki;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;

/** Finds the reasons why clients would reject a certificate even though it matches its key. */
public final class CertificateChecks {
    private static final String FOR_SERVERS = "1.3.6.1.5.5.7.3.1";
    private static final String FOR_ANYTHING = "2.5.29.37.0";
    private static final int MIN_RSA_BITS = 2048;

    private CertificateChecks() {}

    /**
     * Returns the reasons why clients would reject the certificate, or an empty list. Each reason is a phrase to print
     * after the certificate's name.
     *
     * @param domain the domain that clients expect, in ASCII; null if there is no specific one
     */
    public static List<String> problems(ServerIdentity identity, @Nullable String domain, Instant now) {
        List<String> found = new ArrayList<>();
        X509Certificate own = identity.certificate();
        validity(found, "it", own, now);
        // A cross-certificate can expire while it is in use. The host's trust store is read only then.
        if (identity.chain().stream().anyMatch(each -> !CertificateChain.isValid(each, now))) {
            for (X509Certificate issuer : CertificateChain.neededIssuers(identity, now)) {
                validity(found, "its issuer " + issuer.getSubjectX500Principal().getName(), issuer, now);
            }
        }
        names(found, own, domain);
        String missing = identity.chain().size() > 1 ? null : CertificateChain.missingIssuer(identity, now);
        if (missing != null) {
            found.add("the certificate of its issuer is missing (" + missing
                    + "): add it to the file, or give its file as the third argument; a root is not sent "
                    + "to clients, but shows that the chain is complete");
        }
        if (!isForServers(own)) {
            found.add("its extended key usage does not allow server authentication");
        }
        strength(found, identity);
        return found;
    }

    /**
     * Returns a warning if the chain ends at an unknown issuer, otherwise null. This node cannot tell whether that
     * issuer is a private root, which makes the chain complete, or a missing intermediate CA.
     */
    public static @Nullable String chainWarning(ServerIdentity identity, Instant now) {
        String missing = identity.chain().size() > 1 ? CertificateChain.missingIssuer(identity, now) : null;
        return missing == null
                ? null
                : "the chain of " + identity.certificateFile() + " ends at " + missing
                        + ", which is not known here; unless clients trust it as a root, add its certificate "
                        + "to the file";
    }

    private static void validity(List<String> found, String subject, X509Certificate certificate, Instant now) {
        Instant begin = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (now.isAfter(end)) {
            found.add(subject + " has expired (" + end + ")");
        } else if (now.isBefore(begin)) {
            found.add(subject + " is not valid before " + begin + " (the clock here says " + now + ")");
        }
    }

    private static void names(List<String> found, X509Certificate own, @Nullable String domain) {
        List<String> names = SubjectAltNames.of(own);
        if (names.isEmpty()) {
            found.add("it names no host: clients check only the subject alternative names, not the common name");
        } else if (domain != null && !SubjectAltNames.covers(own, domain)) {
            found.add("it is for " + String.join(", ", names) + ", not for " + domain);
        }
    }

    private static boolean isForServers(X509Certificate certificate) {
        try {
            List<String> uses = certificate.getExtendedKeyUsage();
            return uses == null || uses.contains(FOR_SERVERS) || uses.contains(FOR_ANYTHING);
        } catch (CertificateParsingException damaged) {
            return false;
        }
    }

    private static void strength(List<String> found, ServerIdentity identity) {
        X509Certificate own = identity.certificate();
        KeyAlgorithm kind = KeyAlgorithm.of(
                SubjectPublicKeyInfo.getInstance(own.getPublicKey().getEncoded())
                        .getAlgorithm());
        if (kind.support() == KeyAlgorithm.Support.FEW) {
            found.add("its key uses " + kind.name() + ", which browsers, phones and many other clients do not support");
        }
        if (own.getPublicKey() instanceof RSAKey rsa && rsa.getModulus().bitLength() < MIN_RSA_BITS) {
            found.add("its key has " + rsa.getModulus().bitLength() + " bits, and clients require " + MIN_RSA_BITS);
        }
        String signature = own.getSigAlgName().toUpperCase(Locale.ROOT);
        if (!CertificateChain.isRoot(own) && (signature.startsWith("SHA1WITH") || signature.startsWith("MD"))) {
            found.add("it is signed with " + own.getSigAlgName() + ", which clients no longer accept");
        }
    }
}
