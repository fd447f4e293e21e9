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
public final class ClockSkewDetector {
    /** The cluster's certificates are backdated by this much to tolerate clock skew. */
    public static final Duration BACKDATING = Duration.ofDays(1);

    /** Nodes reconnect about once per second, so a problem that has not recurred for this long has been fixed. */
    private static final Duration PROBLEM_TTL = Duration.ofSeconds(15);

    private record Problem(Instant at, String message) {}

    private final Consumer<String> listener;
    private volatile @Nullable Problem last;

    /** @param listener receives the message each time the problem begins */
    ClockSkewDetector(Consumer<String> listener) {
        this.listener = listener;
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
        Instant issuedAt = begins.plus(BACKDATING);
        String message = "the clock of this machine says " + minute(now) + ", and the certificate of the other node "
                + (early
                        ? "was made at " + minute(issuedAt) + ": the clock here is behind by "
                                + formatApproximately(now, issuedAt) + " or more"
                        : "ended at " + minute(ends) + ": the clock here is ahead by " + formatApproximately(ends, now)
                                + " or more, or that node must join again")
                + ". \"timedatectl\" shows the clock, \"timedatectl set-ntp true\" sets it right";
        if (problem(now) == null) {
            listener.accept(message);
        }
        last = new Problem(now, message);
        throw new CertificateException(message);
    }

    /** Returns a description of the clock problem while peers are being rejected because of it, otherwise null. */
    @Nullable
    String problem(Instant now) {
        Problem known = last;
        return known != null && Duration.between(known.at, now).abs().compareTo(PROBLEM_TTL) < 0 ? known.message : null;
    }

    private static Instant minute(Instant time) {
        return time.truncatedTo(ChronoUnit.MINUTES);
    }

    /** Formats a duration approximately: 2 days, 5 h, 40 min. */
    public static String formatApproximately(Instant from, Instant to) {
        Duration time = Duration.between(from, to).plusSeconds(30);
        long hours = time.toHours();
        if (hours >= 47) {
            return (hours + 1) / 24 + " days";
        }
        return hours >= 2 ? hours + " h" : time.toMinutes() + " min";
    }
}
