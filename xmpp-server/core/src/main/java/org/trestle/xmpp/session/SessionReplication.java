package org.trestle.xmpp.session;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * The operations through which a session replicates its state to the standby node. They replicate nothing unless the
 * session is resumable. The {@code replication} package implements this interface. It is called on the session's event
 * loop.
 */
public interface SessionReplication {
    /** Records a sender's sequence number, for duplicate detection. */
    Arrival recordArrival(String sequenceId, int sequenceNumber);

    /** Records that the session has received all stanzas derived from the Raft log up to this position. */
    void advanceLogPosition(LogPosition position);

    /** Schedules the replication of the session's presence and attributes. */
    void stateChanged();

    /** Replicates one {@link SessionAttributes#putText} without the rest of the state. The record waits for the next
     * frame, but precedes any later count of handled stanzas. */
    void attributeChanged(String name, @Nullable String text);

    /** Runs a task once the standby has acknowledged all records written so far, or this node continues without it. */
    void whenReplicated(Runnable task);

    /** Completes when the standby has the journal entries so far. Returns null if there is nothing to wait for. */
    @Nullable
    CompletionStage<?> awaitJournal();

    /** Returns whether the standby has confirmed the session, and everything that precedes the stanza being received. */
    boolean isJournalCurrent();

    /** Replicates that the client has received available or unavailable presence from a sender. */
    void presenceReceived(boolean available, Jid sender, String senderSession);

    /** Replicates presence that is deferred for an inactive client. It replaces the deferred presence of the same sender. */
    void presenceDeferred(Stanza presence, StanzaOrigin origin);

    /** Replicates that no presence is deferred any longer. */
    void deferredPresenceSent();

    /**
     * Stops replication because this node has stopped serving. The standby's replica is left as it is: a replication
     * record may have been lost, so further records could corrupt it. Stanzas that have not reached the standby and
     * exist only on this node are routed again once this node is serving.
     */
    void suspend();

    /** Returns the heap that duplicate detection holds, in bytes. */
    long footprint();

    /** Returns whether {@link #recordArrival} is known to have recorded this sequence number. */
    boolean hasReceived(String sequenceId, int sequenceNumber);

    /** Tells the session that has replaced this one how far each sender had got. */
    void passNumbersToSuccessor();
}
