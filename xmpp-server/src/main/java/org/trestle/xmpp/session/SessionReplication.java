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

    /** Records that the session has received all stanzas derived from the Raft log up to this position. */
    void advanceLogPosition(LogPosition position);

    /** Schedules the replication of the session's presence and attributes. */
    void stateChanged();

    /** Replicates that the client has received available or unavailable presence from a sender. */
    void presenceReceived(boolean available, Jid sender, String senderSession);

    /**
     * Stops replication when this node stops serving, and leaves the replica on the standby as it is. A record may have
     * been lost, so sending further records could corrupt the replica. Stanzas of which this node has the only copy are
     * routed again once it is serving.
     */
    void suspend();

    /** Returns the heap that duplicate detection holds, in bytes. */
    long footprint();
}
