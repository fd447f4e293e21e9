package org.trestle.feature.offline;

/**
 * The limits of offline storage. A message beyond an account's quota is answered with {@code service-unavailable}, and
 * one beyond the total with {@code resource-constraint}; both are counted in {@code xmpp.offline.refused}. Each node
 * checks against its own view, so concurrent writes on several nodes can exceed a limit by the amount in flight.
 *
 * @param messages the messages per account
 * @param bytes the bytes per account
 * @param total the bytes for all accounts, which every node holds in memory
 * @param inFlight the bytes that this node has submitted and that are not committed yet
 */
record OfflineLimits(int messages, int bytes, long total, long inFlight) {
    static final OfflineLimits DEFAULT = new OfflineLimits(200, 1024 * 1024, 128L * 1024 * 1024, 8L * 1024 * 1024);

    // The maximum number of offline messages per account from anonymous users and guests. These messages do not count
    // against the account's normal quota.
    static final int RESTRICTED_MESSAGES = 20;
    static final int RESTRICTED_BYTES = 64 * 1024;

    /**
     * The percentage of the total offline storage that is available for messages from anonymous users and for messages
     * from or to guests, all counted together.
     */
    static final int RESTRICTED_PERCENT = 10;

    /** The maximum payload of a stored message in bytes, which is what fits into a row. */
    static final int MAX_PAYLOAD_BYTES = 256 * 1024;
}
