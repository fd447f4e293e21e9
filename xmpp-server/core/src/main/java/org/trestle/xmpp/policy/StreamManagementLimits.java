package org.trestle.xmpp.policy;

import java.time.Duration;

/**
 * The stream management (XEP-0198) limits of one session.
 *
 * @param resumption the maximum time for which a detached session can be resumed; a client may request less
 * @param stanzas the number of unacknowledged stanzas at which a connected client counts as slow and a detached session
 *     ends
 * @param bytes the same limit in bytes
 * @param remembered the number of ended sessions whose handled count this node keeps for clients that resume too late
 */
public record StreamManagementLimits(Duration resumption, int stanzas, int bytes, int remembered) {

    /** The limits that apply when none are configured. */
    public static final StreamManagementLimits DEFAULT =
            new StreamManagementLimits(Duration.ofMinutes(5), 5_000, 4 * 1024 * 1024, 10_000);

    public StreamManagementLimits {
        if (stanzas < 1 || bytes < 1 || remembered < 1 || resumption.isNegative()) {
            throw new IllegalArgumentException("limits of stream management must be at least 1");
        }
    }

    /**
     * Returns a resumption timeout of at most one minute. It is for accounts whose sessions must not appear online for
     * long after they have lost their connection.
     */
    public Duration briefResumption() {
        return resumption.toMinutes() < 1 ? resumption : Duration.ofMinutes(1);
    }
}
