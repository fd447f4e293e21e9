package org.trestle.xmpp.session;

import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.jid.Jid;

/**
 * The replication of one session to the standby node, as far as the session itself uses it. The replication package implements
 * it. It is called on the session's event loop, and replicates nothing unless the session is resumable.
 */
public interface SessionReplication {
    /** Records a sender's sequence number and returns false if the stanza is a duplicate. */
    boolean isNew(String sequenceId, int sequenceNumber);

    /** Records that the session has been given the stanzas of the replicated log up to this position. */
    void advanceLogPosition(LogPosition position);

    /** Schedules the replication of the session's presence and attributes. */
    void stateChanged();

    /** Replicates that the client has received available or unavailable presence from a sender. */
    void presenceReceived(boolean available, Jid sender, String senderSession);

    /**
     * Stops replication and leaves the replica unchanged, because a record may have been lost and later records would
     * then make the replica inconsistent. Stanzas that exist only on this node are kept until the node is serving
     * again.
     */
    void suspend();

    /** Returns the heap that duplicate detection holds, in bytes. */
    long footprint();
}
