package org.trestle.cluster.transport;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects from other nodes' certificates that the local clock is wrong. Such a node rejects its peers, which otherwise
 * looks like a closed port. Thread-safe.
 */
public final class ClockWatch {
    /** The cluster's certificates are backdated by this much to tolerate clock skew. */
    public static final Duration EARLY = Duration.ofDays(1);

    /** Nodes reconnect about once per second, so a problem that has not recurred for this long has been fixed. */
    private static final Duration FRESH = Duration.ofSeconds(15);

    private record Doubt(Instant at, String words) {}

    private final Consumer<String> tell;
    private volatile @Nullable Doubt last;

    /** @param tell receives the message each time the problem begins */
    ClockWatch(Consumer<String> tell) {
        this.tell = tell;
    }

    /**
     * Throws an exception with an explanation if {@code certificate} is not yet valid or has expired at {@code now}.
     */
    void check(X509Certificate certificate, Instant now) throws CertificateException {
        check(certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant(), now);
    }

    void check(Instant begins, Instant ends, Instant now) throws CertificateException {
        if (!now.isBefore(begins) && !now.isAfter(ends)) {
            return;
        }
        boolean early = now.isBefore(begins);
        Instant made = begins.plus(EARLY);
        String words = "the clock of this machine says " + minute(now) + ", and the certificate of the other node "
                + (early
                        ? "was made at " + minute(made) + ": the clock here is behind by " + about(now, made)
                                + " or more"
                        : "ended at " + minute(ends) + ": the clock here is ahead by " + about(ends, now)
                                + " or more, or that node must join again")
                + ". \"timedatectl\" shows the clock, \"timedatectl set-ntp true\" sets it right";
        if (doubt(now) == null) {
            tell.accept(words);
        }
        last = new Doubt(now, words);
        throw new CertificateException(words);
    }

    /** Returns a description of the clock problem while peers are being rejected because of it, otherwise null. */
    @Nullable
    String doubt(Instant now) {
        Doubt known = last;
        return known != null && Duration.between(known.at, now).abs().compareTo(FRESH) < 0 ? known.words : null;
    }

    private static Instant minute(Instant time) {
        return time.truncatedTo(ChronoUnit.MINUTES);
    }

    /** Formats a duration approximately: 2 days, 5 h, 40 min. */
    public static String about(Instant from, Instant to) {
        Duration time = Duration.between(from, to).plusSeconds(30);
        long hours = time.toHours();
        if (hours >= 47) {
            return (hours + 1) / 24 + " days";
        }
        return hours >= 2 ? hours + " h" : time.toMinutes() + " min";
    }
}
