package org.trestle.feature.federation.link;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.xmpp.endpoint.Backlog;

/**
 * Tracks whether the remote server of a link is accepting stanzas, and tells the operator about backlogs, interruptions
 * and bounces. Confined to the event loop.
 */
final class LinkProgress {
    private static final Logger LOG = LoggerFactory.getLogger(LinkProgress.class);

    /** A connected link is reported as slow once its oldest stanza has waited this long. */
    private static final long SLOW_NANOS = Backlog.LASTING_AGE.toNanos();

    /** The minimum interval between two log lines of one kind, because a peer can provoke them. */
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final DomainPair pair;
    private final StanzaBuffer queue;
    private long acceptedNanos;
    private long interruptionLoggedNanos;
    private long bouncesLoggedNanos;
    private int unloggedBounces;

    LinkProgress(DomainPair pair, StanzaBuffer queue, long now) {
        this.pair = pair;
        this.queue = queue;
        this.acceptedNanos = now;
        this.interruptionLoggedNanos = now - LOG_INTERVAL_NANOS;
        this.bouncesLoggedNanos = interruptionLoggedNanos;
    }

    /** Records when the peer last accepted stanzas. */
    void accepted(long nanos) {
        acceptedNanos = nanos;
    }

    /**
     * Returns how many of the oldest stanzas have waited for longer than the timeout. The time during which a stanza
     * waited behind others that the peer was accepting does not count.
     */
    int expired(long now, long timeoutNanos) {
        return now - acceptedNanos < timeoutNanos
                ? 0
                : (int) queue.all().stream()
                        .takeWhile(stanza -> now - stanza.queuedNanos() > timeoutNanos)
                        .count();
    }

    /** Logs the end of a stream that has left stanzas in the queue. */
    void interrupted(String reason, int unacknowledged, long now) {
        if (!queue.isEmpty() && now - interruptionLoggedNanos >= LOG_INTERVAL_NANOS) {
            interruptionLoggedNanos = now;
            LOG.info(
                    "federation link from {} to {} was interrupted: {}; queued={} unacknowledged={}",
                    pair.local(),
                    pair.remote(),
                    reason,
                    queue.size(),
                    unacknowledged);
        }
    }

    void bounced(int stanzas) {
        unloggedBounces += stanzas;
    }

    /** Logs the recent bounces. Called about once a second. */
    void tick(long now) {
        if (unloggedBounces > 0 && now - bouncesLoggedNanos >= LOG_INTERVAL_NANOS) {
            LOG.info(
                    "federation link from {} to {} could not deliver {} stanzas, and has bounced them",
                    pair.local(),
                    pair.remote(),
                    unloggedBounces);
            bouncesLoggedNanos = now;
            unloggedBounces = 0;
        }
    }

    /** Describes the backlog of a connected link, or returns an empty string if the peer is keeping up. */
    String backlog(long now) {
        long age = oldestAgeNanos(now);
        if (age <= SLOW_NANOS) {
            return "";
        }
        long silence = Math.min(age, now - acceptedNanos);
        return (silence > SLOW_NANOS
                        ? "the peer has accepted nothing for " + TimeUnit.NANOSECONDS.toSeconds(silence) + " s"
                        : "the peer reads more slowly than stanzas arrive")
                + "; the oldest of " + queue.size() + " queued stanzas has waited "
                + TimeUnit.NANOSECONDS.toSeconds(age) + " s";
    }

    Backlog measure(long now) {
        return new Backlog(queue.size(), queue.bytes(), Duration.ofNanos(oldestAgeNanos(now)));
    }

    private long oldestAgeNanos(long now) {
        return queue.isEmpty() ? 0 : now - queue.all().iterator().next().queuedNanos();
    }
}
