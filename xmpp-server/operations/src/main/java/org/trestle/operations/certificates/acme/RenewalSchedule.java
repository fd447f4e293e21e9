package org.trestle.operations.certificates.acme;

import java.net.MalformedURLException;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.RenewalInfo;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.certificates.acme.AcmeStore.Issued;

/**
 * Determines when to renew a certificate: within the window that the CA suggests (ACME Renewal Information, RFC 9773), or
 * otherwise after two thirds of its lifetime.
 */
final class RenewalSchedule {
    private static final Logger log = LoggerFactory.getLogger(RenewalSchedule.class);

    /**
     * The minimum interval between requests for the CA's renewal information. It applies even if the CA's Retry-After
     * header allows a shorter one (RFC 9773 section 4.3).
     */
    private static final Duration MIN_POLL_INTERVAL = Duration.ofMinutes(1);

    private static final Duration MAX_POLL_INTERVAL = Duration.ofDays(1);
    private static final Duration DEFAULT_POLL_INTERVAL = Duration.ofHours(6);

    /**
     * A certificate younger than this is not renewed, so that a CA whose renewal windows are always in the past cannot
     * cause a loop of orders.
     */
    private static final Duration MIN_CERTIFICATE_AGE = Duration.ofHours(1);

    private final AcmeConfig config;
    private final AcmeStore store;
    private volatile @Nullable Suggestion latestSuggestion;

    /**
     * The renewal time that the CA has suggested for a certificate, and when to poll again.
     *
     * @param renewAt null if the CA has not suggested a window
     */
    private record Suggestion(
            X509Certificate certificate, @Nullable Instant renewAt, Instant nextPoll) {}

    RenewalSchedule(AcmeConfig config, AcmeStore store) {
        this.config = config;
        this.store = store;
    }

    /** Returns the latest time for a renewal, whatever the CA suggests: after five sixths of the lifetime. */
    static Instant latest(X509Certificate certificate) {
        return afterSixths(certificate, 5);
    }

    private static Instant afterSixths(X509Certificate certificate, int sixths) {
        Instant begin = certificate.getNotBefore().toInstant();
        Duration lifetime = Duration.between(begin, certificate.getNotAfter().toInstant());
        return begin.plus(lifetime.multipliedBy(sixths).dividedBy(6));
    }

    /** Returns the time of the renewal without contacting the CA. Thread-safe. */
    Instant renewAt(Issued issued) {
        Instant suggested = suggested(issued);
        if (suggested == null) {
            return afterSixths(issued.certificate(), 4);
        }
        return clamp(suggested, issued.origin().obtained().plus(MIN_CERTIFICATE_AGE), latest(issued.certificate()));
    }

    /**
     * Returns the renewal time that was chosen within the CA's suggested renewal window, or null if no window is known.
     * Thread-safe.
     */
    @Nullable
    Instant suggested(Issued issued) {
        Suggestion known = latestSuggestion;
        return known == null || !known.certificate().equals(issued.certificate()) ? null : known.renewAt();
    }

    /**
     * Returns the time at which to renew the certificate. If the CA's renewal information is due to be refreshed, this
     * first fetches it, which blocks.
     */
    Instant update(Issued issued, Instant now) {
        Suggestion known = latestSuggestion;
        boolean due =
                known == null || !known.certificate().equals(issued.certificate()) || !now.isBefore(known.nextPoll());
        if (due && now.isBefore(latest(issued.certificate()))) {
            latestSuggestion = poll(issued, now);
        }
        return renewAt(issued);
    }

    private Suggestion poll(Issued issued, Instant now) {
        X509Certificate certificate = issued.certificate();
        Suggestion unchanged = new Suggestion(certificate, suggested(issued), now.plus(DEFAULT_POLL_INTERVAL));
        AcmeStore.Account account = store.account(config.directory().toString());
        try {
            Session session = AcmeOrder.session(config);
            if (account == null
                    || session.resourceUrlOptional(Resource.RENEWAL_INFO).isEmpty()) {
                return unchanged;
            }
            RenewalInfo info = session.login(URI.create(account.location()).toURL(), account.key())
                    .bindRenewalInfo(certificate);
            Instant nextPoll = info.fetch().orElse(unchanged.nextPoll());
            Instant start = info.getSuggestedWindowStart();
            long seconds = Duration.between(start, info.getSuggestedWindowEnd()).toSeconds();
            if (seconds <= 0) {
                throw new AcmeProtocolException("the suggested window does not end after its start");
            }
            // Use the certificate's serial number to pick a renewal time within the CA's suggested window. The serial
            // number is random, but it yields the same time on every node and after every poll.
            Instant renewAt = start.plusSeconds(
                    Math.floorMod(certificate.getSerialNumber().longValue(), seconds));
            if (!renewAt.equals(unchanged.renewAt())) {
                log.info(
                        "the certificate authority suggests renewing the certificate at {}{}",
                        renewAt,
                        info.getExplanation()
                                .map(url -> "; see " + TerminalEscaper.of(url.toString()))
                                .orElse(""));
            }
            return new Suggestion(
                    certificate, renewAt, clamp(nextPoll, now.plus(MIN_POLL_INTERVAL), now.plus(MAX_POLL_INTERVAL)));
        } catch (AcmeException | AcmeProtocolException | AcmeLazyLoadingException | MalformedURLException failed) {
            log.info(
                    "cannot get renewal information from {}: {}; the renewal time is unchanged",
                    config.directory(),
                    TerminalEscaper.of(String.valueOf(failed.getMessage())));
            return unchanged;
        }
    }

    /** Limits a time to a range. The upper bound prevails if the bounds conflict. */
    private static Instant clamp(Instant time, Instant earliest, Instant latest) {
        return Collections.min(List.of(Collections.max(List.of(time, earliest)), latest));
    }
}
