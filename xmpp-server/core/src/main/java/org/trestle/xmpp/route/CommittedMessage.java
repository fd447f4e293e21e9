package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;

/**
 * An archived message whose Raft log entry is being applied. The object is valid only on the thread that applies the
 * log, and only until the entry has been applied.
 */
public interface CommittedMessage {
    long index();

    /** Returns the message as it was routed, with both addresses and without stanza IDs of the local accounts. */
    Message message();

    Priority senderPriority();

    /**
     * Returns the account to which the message must be delivered when this log entry is applied, or null if the router
     * has already delivered the message directly.
     */
    @Nullable
    BareJid recipient();

    /**
     * Returns whether the sender's other resources must get carbon copies of this message. That is the case if the
     * sender is a client of this server.
     */
    boolean hasSentCarbons();

    /**
     * Returns whether this log entry has also put the message into offline storage. The recipient then gets it from
     * there.
     */
    boolean isStoredOffline();

    /**
     * Returns whether this process submitted the message to the log. If so, it must handle the case that no session
     * receives the message.
     */
    boolean isSubmittedHere();

    /** Returns the node that submitted the message, or null if it runs release 1.0. */
    @Nullable
    NodeId submitter();

    /**
     * Returns the message with the stanza ID (XEP-0359) that it has in this account's archive. No ID is added if the
     * account has not archived it.
     */
    Message withArchiveId(BareJid account);
}
