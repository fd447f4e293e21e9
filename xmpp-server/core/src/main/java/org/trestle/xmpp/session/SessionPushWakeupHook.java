package org.trestle.xmpp.session;

import java.time.Duration;
import org.trestle.protocol.stanza.Stanza;

/**
 * Wakes the client of a resumable session through another channel, such as a push notification. If such a session loses
 * its connection, it is called <em>sleeping</em> until the client resumes it. All methods run on the session's event
 * loop.
 */
public interface SessionPushWakeupHook {
    /** Wakes no client. */
    SessionPushWakeupHook NONE = new SessionPushWakeupHook() {
        @Override
        public Duration sleepTimeout(UserSession session) {
            return Duration.ZERO;
        }

        @Override
        public void unread(UserSession session, Stanza stanza) {}

        @Override
        public void sentWhileInactive(UserSession session, Stanza stanza) {}
    };

    /**
     * Returns how long the session stays resumable after it has lost its connection, or zero if its client cannot be
     * woken.
     */
    Duration sleepTimeout(UserSession session);

    /**
     * Reports an outbound stanza that is waiting for the client, because the client is disconnected or does not
     * respond.
     */
    void unread(UserSession session, Stanza stanza);

    /** Reports a stanza that was sent to a connected client which has declared itself inactive (XEP-0352). */
    void sentWhileInactive(UserSession session, Stanza stanza);
}
