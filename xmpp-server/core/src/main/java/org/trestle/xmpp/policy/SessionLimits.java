package org.trestle.xmpp.policy;

import java.time.Duration;

/**
 * The limits of one endpoint. Each time a limit takes effect, a metric counts it.
 *
 * @param maxSessions the sessions of one account in the whole cluster; further bindings are refused (setting
 *     {@code max_sessions})
 * @param maxDirected the recipients of one session's directed presence; presence to further addresses is bounced
 * @param maxExcessBytes the bytes that are still written to a stream after it has become unwritable; further stanzas are
 *     bounced. This must be less than the stream's own limit (maxWaiting), which would close it
 * @param maxTrackedPresences the senders whose presence is tracked for one recipient; further presence is refused
 * @param maxPause the longest continuous pause of a sender with slow recipients; afterwards its stanzas for them are queued
 *     up to {@code maxExcessBytes} or bounced
 * @param slowReaderTimeout how long a peer may leave its stream unread before it is disconnected
 * @param idleTimeout how long a peer may be silent before it is pinged (XEP-0199); whitespace counts as activity (RFC 6120
 *     4.6.1), and the server sends a whitespace keepalive after half of this time
 * @param pingTimeout how long the peer may take to answer a ping
 * @param management the limits of sessions with stream management
 * @param memory the limits of all endpoints of the node together
 * @param capacity how many sessions the node admits
 */
public record SessionLimits(
        int maxSessions,
        int maxDirected,
        int maxExcessBytes,
        int maxTrackedPresences,
        Duration maxPause,
        Duration slowReaderTimeout,
        Duration idleTimeout,
        Duration pingTimeout,
        StreamManagementLimits management,
        MemoryLimits memory,
        SessionCapacity capacity) {

    /** The limits that apply when none are configured. */
    public static final SessionLimits DEFAULT = new SessionLimits(
            50,
            1_000,
            7 * 1024 * 1024,
            20_000,
            Duration.ofMillis(250),
            Duration.ofSeconds(60),
            Duration.ofSeconds(120),
            Duration.ofSeconds(30),
            StreamManagementLimits.DEFAULT,
            MemoryLimits.DEFAULT,
            SessionCapacity.DEFAULT);

    public SessionLimits withCapacity(SessionCapacity other) {
        return new SessionLimits(
                maxSessions,
                maxDirected,
                maxExcessBytes,
                maxTrackedPresences,
                maxPause,
                slowReaderTimeout,
                idleTimeout,
                pingTimeout,
                management,
                memory,
                other);
    }

    public SessionLimits {
        if (maxSessions < 1 || maxDirected < 1 || maxExcessBytes < 1 || maxTrackedPresences < 1) {
            throw new IllegalArgumentException("limits of sessions must be at least 1");
        }
    }
}
