package org.trestle.xmpp.feature.offline;

/**
 * How much is kept. What would go beyond an account's share is answered with {@code service-unavailable}, beyond that of all
 * with {@code resource-constraint}; both are counted as {@code xmpp.offline.refused}. Each node counts what it knows of, so several that store at the same moment can go beyond by what
 * they had under way.
 *
 * @param messages of one account
 * @param bytes of one account
 * @param total bytes of all accounts; all of it is in the memory of every node
 * @param underWay bytes that this node has given to the cluster and has no answer for
 */
record OfflineLimits(int messages, int bytes, long total, long underWay) {
    static final OfflineLimits DEFAULT = new OfflineLimits(200, 1024 * 1024, 128L * 1024 * 1024, 8L * 1024 * 1024);

    // Messages from anonymous users and guests have their own quota for each account, on top of the account's.
    static final int RESTRICTED_MESSAGES = 20;
    static final int RESTRICTED_BYTES = 64 * 1024;

    /** Messages from anonymous users, and messages from or to guests, may use this percentage of the total. */
    static final int RESTRICTED_PERCENT = 10;

    /** The biggest message that is kept, in bytes of its content: a row of the tables holds no more. */
    static final int BIGGEST = 256 * 1024;
}
