package org.trestle.feature.federation.stream;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bouncycastle.asn1.ASN1String;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.cert.OtherNames;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.SubjectAltNames;

/**
 * Decides whether a certificate identifies a server's domain (RFC 6120 13.7.2). A certificate that has only the
 * {@code serverAuth} purpose is accepted as a client certificate too, because public CAs do not issue certificates with
 * {@code clientAuth}. Revocation is not checked. Thread-safe.
 */
public final class PeerCertificateVerifier {
    private static final String SRV_NAME = "1.3.6.1.5.5.7.8.7";

    /** The purposes serverAuth, clientAuth and anyExtendedKeyUsage. */
    private static final Set<String> PURPOSES = Set.of("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0");

    private static final int MAX_CHAIN_LENGTH = 10;

    private record Anchors(Map<String, String> authorities, Set<TrustAnchor> all) {}

    private final Supplier<Map<String, String>> authorities;
    private final Supplier<Instant> clock;
    private volatile @Nullable Anchors anchors;

    /** @param authorities supplies the PEM texts of the CAs that are trusted in addition to those of the system */
    public PeerCertificateVerifier(Supplier<Map<String, String>> authorities, Supplier<Instant> clock) {
        this.authorities = authorities;
        this.clock = clock;
    }

    /** Returns why the chain does not identify the domain, or nothing if it does. May block to read the system's CAs. */
    public Optional<String> objection(List<X509Certificate> chain, String domain) {
        if (chain.isEmpty()) {
            return Optional.of("no certificate was presented");
        }
        X509Certificate leaf = chain.get(0);
        Instant now = clock.get();
        if (now.isAfter(leaf.getNotAfter().toInstant())) {
            return Optional.of(
                    "the certificate expired at " + leaf.getNotAfter().toInstant());
        }
        if (now.isBefore(leaf.getNotBefore().toInstant())) {
            return Optional.of(
                    "the certificate is not valid before " + leaf.getNotBefore().toInstant());
        }
        try {
            if (!SubjectAltNames.covers(leaf, domain) && !hasXmppName(leaf, domain)) {
                return Optional.of("the certificate is not for " + domain + " but for "
                        + ServerStreamElements.printable(
                                SubjectAltNames.of(leaf).isEmpty()
                                        ? "no host name"
                                        : String.join(", ", SubjectAltNames.of(leaf))));
            }
            List<String> purposes = leaf.getExtendedKeyUsage();
            if (purposes != null && Collections.disjoint(purposes, PURPOSES)) {
                return Optional.of("the certificate has neither the purpose serverAuth nor clientAuth");
            }
            buildPath(chain.subList(0, Math.min(chain.size(), MAX_CHAIN_LENGTH)), now);
            return Optional.empty();
        } catch (GeneralSecurityException | IllegalArgumentException untrusted) {
            return Optional.of("the certificate has no valid chain to a trusted CA; its issuer is "
                    + ServerStreamElements.printable(
                            leaf.getIssuerX500Principal().getName()));
        }
    }

    private void buildPath(List<X509Certificate> chain, Instant now) throws GeneralSecurityException {
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(chain.get(0));
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors(), target);
        parameters.setRevocationEnabled(false);
        parameters.setDate(Date.from(now));
        parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
        CertPathBuilder.getInstance("PKIX").build(parameters);
    }

    /** Returns whether the certificate has the domain as an XmppAddr or an SRV-ID (RFC 6120 13.7.1.2.1). */
    private static boolean hasXmppName(X509Certificate certificate, String domain) {
        String service = "_xmpp-server." + SubjectAltNames.ascii(domain);
        return OtherNames.of(certificate, OtherNames.XMPP_ADDR, ASN1String.class).stream()
                        .anyMatch(domain::equalsIgnoreCase)
                || OtherNames.of(certificate, SRV_NAME, ASN1String.class).stream()
                        .anyMatch(service::equalsIgnoreCase);
    }

    private Set<TrustAnchor> anchors() throws GeneralSecurityException {
        Map<String, String> configured = authorities.get();
        Anchors cached = anchors;
        if (cached != null && cached.authorities().equals(configured)) {
            return cached.all();
        }
        Set<TrustAnchor> all = new HashSet<>();
        for (X509Certificate each : ChainTrustManager.standard(null).getAcceptedIssuers()) {
            all.add(new TrustAnchor(each, null));
        }
        for (String pem : configured.values()) {
            RemoteServerTrustManager.certificates(pem)
                    .forEach(each -> all.add(new TrustAnchor((X509Certificate) each, null)));
        }
        anchors = new Anchors(configured, all);
        return all;
    }
}
