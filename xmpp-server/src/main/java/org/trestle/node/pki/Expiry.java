package org.trestle.node.pki;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;

/** Warns about expiring certificates, once a day for each, starting thirty days before expiry. Not thread-safe. */
public final class Expiry {
    /**
     * How long before expiry the warnings begin. It is capped at a quarter of the certificate's lifetime, because
     * short-lived certificates are renewed automatically.
     */
    public static final Duration BEFORE = Duration.ofDays(30);

    private static final Duration BETWEEN = Duration.ofHours(23);

    private final Map<X509Certificate, Instant> reminded = new HashMap<>();

    /**
     * A certificate that has expired or expires soon.
     *
     * @param whose the domain, or empty for the node's own certificate
     * @param cure the command that replaces it
     */
    public record Ending(X509Certificate certificate, String whose, String words, String cure) {
        /** Converts this to the common form of certificate problems. */
        public Concern concern() {
            return new Concern(Concern.Kind.ENDING, whose, words, cure);
        }
    }

    /** Returns a problem if the relay's own certificate has expired or expires soon, otherwise null. */
    public static @Nullable Concern ofRelay(ServerIdentity relay, Instant now) {
        return isSoon(relay, now)
                ? new Concern(
                        Concern.Kind.ENDING,
                        "turn",
                        words(relay, "of the relay", now),
                        "\"turn certs <key> <crt>\" installs another")
                : null;
    }

    /** Returns those certificates of the node and its domains that have expired or expire soon. */
    public static List<Ending> ending(ServerIdentity own, Map<String, ServerIdentity> byDomain, Instant now) {
        List<Ending> ending = new ArrayList<>();
        if (isSoon(own, now)) {
            ending.add(new Ending(
                    own.chain().get(0),
                    "",
                    words(own, "of this node", now),
                    "\"xmpp certs <key> <crt>\" installs another"));
        }
        byDomain.forEach((domain, identity) -> {
            if (isSoon(identity, now)) {
                ending.add(new Ending(
                        identity.chain().get(0),
                        domain,
                        words(identity, "of the domain " + domain, now),
                        "\"xmpp multi_domain add " + domain + " <key> <crt>\" replaces it on all nodes"));
            }
        });
        return ending;
    }

    /** Returns the warnings that are due now. */
    public List<String> due(ServerIdentity own, Map<String, ServerIdentity> byDomain, Instant now) {
        List<Ending> ending = ending(own, byDomain, now);
        reminded.keySet().retainAll(ending.stream().map(Ending::certificate).toList());
        return ending.stream()
                .filter(each -> isDue(each.certificate(), now))
                .map(each -> each.words() + "; " + each.cure())
                .toList();
    }

    private static boolean isSoon(ServerIdentity identity, Instant now) {
        X509Certificate certificate = identity.chain().get(0);
        Duration life = Duration.between(certificate.getNotBefore().toInstant(), end(certificate));
        Duration quarter = life.dividedBy(4);
        return !end(certificate).isAfter(now.plus(quarter.compareTo(BEFORE) < 0 ? quarter : BEFORE));
    }

    private boolean isDue(X509Certificate certificate, Instant now) {
        Instant last = reminded.get(certificate);
        if (last != null && now.isBefore(last.plus(BETWEEN))) {
            return false;
        }
        reminded.put(certificate, now);
        return true;
    }

    private static String words(ServerIdentity identity, String whose, Instant now) {
        Instant end = end(identity.chain().get(0));
        long days = Duration.between(now, end).toDays();
        String when =
                !end.isAfter(now) ? "has expired" : days == 1 ? "expires in 1 day" : "expires in " + days + " days";
        return "the certificate " + identity.certificateFile() + " " + whose + " " + when + " (" + end + ")";
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
