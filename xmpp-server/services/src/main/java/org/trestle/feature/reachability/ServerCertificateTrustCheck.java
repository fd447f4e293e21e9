package org.trestle.feature.reachability;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.CertificateChain;

/** Judges a server's certificate as a browser or an XMPP client does. Thread-safe. */
public final class ServerCertificateTrustCheck {
    /** The remedy for a certificate that clients do not trust. */
    public static final String REMEDY = "install a certificate from a CA that clients trust, with all public names: "
            + "\"xmpp certs <key> <crt> <bundle>\", or enable trestle.acme";

    private final List<X509Certificate> privateRoots;

    /** @param privateRoots the CAs to trust in addition to those of this host */
    public ServerCertificateTrustCheck(List<X509Certificate> privateRoots) {
        this.privateRoots = List.copyOf(privateRoots);
    }

    /**
     * Checks whether a client that expects the DNS name {@code name} would accept this certificate chain. {@code host}
     * and {@code port} identify the server that presented it.
     */
    public OutsideCheck check(List<X509Certificate> chain, String name, String host, int port) {
        X509Certificate leaf = chain.get(0);
        String subject = "the certificate of " + host + " port " + port;
        List<String> objections = new ArrayList<>();
        boolean isTrusted = isTrusted(chain);
        if (!isTrusted && CertificateChain.isRoot(leaf)) {
            objections.add("is self-signed");
        }
        if (!SubjectAltNames.covers(leaf, name)) {
            objections.add("is for " + String.join(", ", SubjectAltNames.of(leaf)) + ", not for " + name);
        }
        Instant end = leaf.getNotAfter().toInstant();
        if (end.isBefore(Instant.now())) {
            objections.add("expired at " + end);
        }
        if (!objections.isEmpty()) {
            return OutsideCheck.failed(
                    Subject.CERTIFICATE, host, port, subject + " " + String.join(", and ", objections), REMEDY);
        }
        return isTrusted
                ? OutsideCheck.verified(
                        Subject.CERTIFICATE, host, port, subject + " is trusted for " + name + " until " + end)
                : OutsideCheck.notVerified(
                        Subject.CERTIFICATE,
                        host,
                        port,
                        subject + " does not lead to a CA that this machine trusts; its issuer is "
                                + leaf.getIssuerX500Principal().getName(),
                        "install the intermediate certificates too; for a private CA, add --ca PATH to "
                                + "\"trestle probe outside\"");
    }

    private boolean isTrusted(List<X509Certificate> chain) {
        return (!privateRoots.isEmpty() && isTrusted(chain, privateRoots)) || isTrusted(chain, null);
    }

    /**
     * Returns whether the certificate chain leads to one of {@code roots}, or to this host's trust store if
     * {@code roots} is null.
     */
    private static boolean isTrusted(List<X509Certificate> chain, @Nullable List<X509Certificate> roots) {
        try {
            X509TrustManager manager = ChainTrustManager.standard(roots);
            if (manager.getAcceptedIssuers().length == 0) {
                return false;
            }
            manager.checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            return true;
        } catch (GeneralSecurityException rejected) {
            return false;
        }
    }
}
