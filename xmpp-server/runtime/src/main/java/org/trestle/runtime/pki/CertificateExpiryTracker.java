package org.trestle.runtime.pki;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.net.ServerIdentity;

/** Warns about expiring certificates, once a day for each, starting thirty days before expiry. Not thread-safe. */
public final class CertificateExpiryTracker {
    /**
     * How long before a certificate's expiry the warnings begin. For short-lived certificates, which are renewed
     * automatically, the period is reduced to a quarter of their lifetime.
     */
    public static final Duration WARNING_PERIOD = Duration.ofDays(30);

    private static final Duration WARNING_INTERVAL = Duration.ofHours(23);

    private final Map<X509Certificate, Instant> reminded = new HashMap<>();

    /**
     * A certificate that has expired or expires soon.
     *
     * @param owner the domain, or empty for the node's own certificate
     * @param remedy the command that replaces it
     */
    public record ExpiringCertificate(X509Certificate certificate, String owner, String message, String remedy) {
        /** Returns this expiry warning as a {@link CertificateProblem}. */
        public CertificateProblem problem() {
            return new CertificateProblem(CertificateProblem.Kind.ENDING, owner, message, remedy);
        }
    }

    /** Returns a problem if the relay's own certificate has expired or expires soon, otherwise null. */
    public static @Nullable CertificateProblem ofRelay(ServerIdentity relay, Instant now) {
        return expiresSoon(relay, now)
                ? new CertificateProblem(
                        CertificateProblem.Kind.ENDING,
                        "turn",
                        message(relay, "of the relay", now),
                        "\"turn certs <key> <crt>\" installs another")
                : null;
    }

    /**
     * Returns a problem if the certificate for {@code name}, a host name served by the edge proxies, has expired or
     * expires soon. Otherwise returns null.
     */
    public static @Nullable CertificateProblem ofPublishedName(String name, ServerIdentity identity, Instant now) {
        return expiresSoon(identity, now)
                ? new CertificateProblem(
                        CertificateProblem.Kind.ENDING,
                        name,
                        message(identity, "of the published name " + name, now),
                        "\"edge publish " + name + " <key> <crt>\" replaces it on all nodes")
                : null;
    }

    /** Returns those certificates of the node and its domains that have expired or expire soon. */
    public static List<ExpiringCertificate> expiring(
            ServerIdentity own, Map<String, ServerIdentity> byDomain, Instant now) {
        List<ExpiringCertificate> expiring = new ArrayList<>();
        if (expiresSoon(own, now)) {
            expiring.add(new ExpiringCertificate(
                    own.chain().get(0),
                    "",
                    message(own, "of this node", now),
                    "\"xmpp certs <key> <crt>\" installs another"));
        }
        byDomain.forEach((domain, identity) -> {
            if (expiresSoon(identity, now)) {
                expiring.add(new ExpiringCertificate(
                        identity.chain().get(0),
                        domain,
                        message(identity, "of the domain " + domain, now),
                        "\"xmpp multi_domain add " + domain + " <key> <crt>\" replaces it on all nodes"));
            }
        });
        return expiring;
    }

    /** Returns a warning for each expiring certificate that has not yet had its daily warning. */
    public List<String> due(ServerIdentity own, Map<String, ServerIdentity> byDomain, Instant now) {
        List<ExpiringCertificate> expiring = expiring(own, byDomain, now);
        reminded.keySet()
                .retainAll(
                        expiring.stream().map(ExpiringCertificate::certificate).toList());
        return expiring.stream()
                .filter(each -> isDue(each.certificate(), now))
                .map(each -> each.message() + "; " + each.remedy())
                .toList();
    }

    private static boolean expiresSoon(ServerIdentity identity, Instant now) {
        X509Certificate certificate = identity.chain().get(0);
        Duration lifetime = Duration.between(certificate.getNotBefore().toInstant(), end(certificate));
        Duration quarter = lifetime.dividedBy(4);
        return !end(certificate).isAfter(now.plus(quarter.compareTo(WARNING_PERIOD) < 0 ? quarter : WARNING_PERIOD));
    }

    private boolean isDue(X509Certificate certificate, Instant now) {
        Instant last = reminded.get(certificate);
        if (last != null && now.isBefore(last.plus(WARNING_INTERVAL))) {
            return false;
        }
        reminded.put(certificate, now);
        return true;
    }

    private static String message(ServerIdentity identity, String owner, Instant now) {
        Instant end = end(identity.chain().get(0));
        long days = Duration.between(now, end).toDays();
        String when = !end.isAfter(now) ? "has expired" : "expires in " + Plurals.count(days, "day");
        return "the certificate " + identity.certificateFile() + " " + owner + " " + when + " (" + end + ")";
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
