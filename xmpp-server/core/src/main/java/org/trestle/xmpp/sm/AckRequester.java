package org.trestle.xmpp.sm;

import java.time.Duration;
import java.time.Instant;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionPushWakeupHook;

/**
 * Decides when a client is asked to acknowledge its stanzas (XEP-0198 4), and notices when it does not answer. Confined to the
 * session's event loop.
 *
 * <p>It asks after 16 stanzas, 64 KiB or one second. It waits up to five seconds if a resumable session without push notifications has
 * received only presence, room messages and responses, and memory is not short.
 */
final class AckRequester {
    /**
     * With this many unacknowledged stanzas, an acknowledgement is requested immediately instead of at the next tick.
     */
    private static final int ACK_REQUEST_STANZAS = 16;

    private static final int ACK_REQUEST_BYTES = 64 * 1024;

    /**
     * The number of ticks, of about a second each, for which the request to acknowledge only presence, room messages and
     * responses is postponed. A request costs more than a delivery, so several stanzas should share one.
     */
    private static final int POSTPONED_ACK_TICKS = 4;

    /**
     * If a client leaves an acknowledgement request unanswered for this long, the {@link SessionPushWakeupHook} is notified,
     * for example to send a push notification. This is much shorter than the timeout that disconnects the client.
     */
    private static final Duration WAKE_AFTER_SILENCE = Duration.ofSeconds(5);

    /**
     * The maximum age of the queued stanzas that are reported to the {@link SessionPushWakeupHook}, for example for a push
     * notification, when a client stops reading. Older stanzas have already been reported, perhaps by another node.
     */
    private static final Duration WAKE_MAX_AGE = Duration.ofMinutes(1);

    private final ClientSession session;
    private final UnacknowledgedQueue unacknowledged;
    private final SessionPushWakeupHook wakeup;
    private boolean pending;
    private boolean wanted;
    private boolean silent;
    private int postponedTicks;
    private long requestedAtNanos;
    private long bytesBeforeRequest;

    AckRequester(ClientSession session, UnacknowledgedQueue unacknowledged, SessionPushWakeupHook wakeup) {
        this.session = session;
        this.unacknowledged = unacknowledged;
        this.wakeup = wakeup;
    }

    void request() {
        session.wake();
        pending = true;
        wanted = false;
        postponedTicks = 0;
        requestedAtNanos = session.context().nanos();
        bytesBeforeRequest = unacknowledged.bytes();
        session.stream().requestAcknowledgement();
    }

    void requestOnce() {
        if (!pending) {
            request();
        }
    }

    /** Makes a request due as soon as no stanza is withheld. */
    void requestWhenWritten() {
        wanted = true;
    }

    /** Requests an acknowledgement if enough stanzas or bytes are unacknowledged, not counting {@code withheld} stanzas. */
    void requestIfDue(int withheld) {
        int written = unacknowledged.size() - withheld;
        if (written >= ACK_REQUEST_STANZAS
                || (written > 0 && (unacknowledged.bytes() >= ACK_REQUEST_BYTES || (wanted && withheld == 0)))) {
            requestOnce();
        }
    }

    boolean isIdle() {
        return !pending && unacknowledged.size() == 0;
    }

    void answered() {
        pending = false;
        silent = false;
    }

    /** Forgets the pending request, because its connection has ended. */
    void cancel() {
        pending = false;
    }

    /** Returns whether the client has left a request unanswered for so long that it may need to be woken. */
    boolean isSilent() {
        return silent;
    }

    /** Sends a postponed request, and returns whether the answer to the pending one is overdue. Called about once a second. */
    boolean tick() {
        if (pending) {
            long now = session.context().nanos();
            if (session.isInputDelayed()) {
                requestedAtNanos = now; // The answer may be among the unread input.
            }
            if (!silent && now - requestedAtNanos >= WAKE_AFTER_SILENCE.toNanos()) {
                silent = true;
                reportUnread();
            }
            long overdue = Math.min(now - requestedAtNanos, now - session.lastReceivedNanos())
                    - session.context().limits().pingTimeout().toNanos();
            return overdue > 0 && !session.isReadingBacklog(bytesBeforeRequest, overdue);
        }
        if (unacknowledged.size() == 0) {
            postponedTicks = 0;
        } else if (postponedTicks++ >= POSTPONED_ACK_TICKS || needsPromptAck()) {
            request();
        } else {
            session.memory().ackRequestPostponed();
        }
        return false;
    }

    /**
     * Returns whether something depends on an early answer: a stanza would be rerouted if the session ended, a push
     * notification may be due, the session ends with its connection, or the node is short of memory.
     */
    private boolean needsPromptAck() {
        return !session.isResumable()
                || session.admission().isUnderPressure()
                || unacknowledged.hasReroutableStanza()
                || !wakeup.sleepTimeout(session).isZero();
    }

    /** Reports the recent unacknowledged stanzas to the {@link SessionPushWakeupHook}. */
    void reportUnread() {
        Instant oldest = session.context().timers().now().minus(WAKE_MAX_AGE);
        for (UnacknowledgedQueue.SentStanza sent : unacknowledged.all()) {
            if (sent.at().isAfter(oldest)) {
                wakeup.unread(session, sent.stanza());
            }
        }
    }
}
