package org.trestle.xmpp.sm;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.session.SessionReplication;

/**
 * The replication operations that stream management calls for one session. The {@code replication} package implements
 * this interface. It is called on the session's event loop.
 */
public interface StreamManagementReplication extends SessionReplication {
    /** Starts replication with a full snapshot. If there is no standby yet, the snapshot is sent when one is assigned. */
    void start();

    /** Ends replication and deletes the replica. */
    void stop();

    /**
     * Ends replication, and runs {@code reroute} for the ended session's unacknowledged messages. The replica is deleted only
     * when they have reached other nodes or the log, so that the standby reroutes them if this node fails first.
     */
    void stopAfterRerouting(Runnable reroute);

    /** Returns whether the session's changes are being replicated. */
    boolean isReplicated();

    /** Replicates an outbound stanza that has been added to the unacknowledged queue. */
    void replicate(UnacknowledgedQueue.SentStanza sent, @Nullable StanzaSource source, StanzaOrigin origin);

    /**
     * Replicates the removal of unsent stanzas from the unacknowledged queue. {@code ages} marks the removed stanzas,
     * with bit 0 for the newest stanza in the queue.
     */
    void removeUnsent(BitSet ages);

    /** Starts the session's journal, unless the client may resend stanzas that it would lack. */
    void startJournalIfPossible();

    /** Replicates the latest entry of the session's journal. The record may wait for the next frame, or for {@link #awaitJournal}. */
    void replicateAdded(ReplayJournal journal);

    /** Runs a task when the handled stanzas have reached their recipients' nodes, or the standby has custody of them. */
    void whenPassedOn(Runnable task);

    /** Schedules the replication of the handled and acknowledged counts. */
    void countsChanged();

    /** Runs {@code task} when its records can share a frame with others, or after a short wait for that. */
    void beforeNextFrame(Runnable task);

    /** Passes a stanza to {@link ResumableStream#sendNow} once the standby has acknowledged all records written so far. */
    void sendWhenReplicated(Stanza stanza);

    /** Returns the number of stanzas that {@link #sendWhenReplicated} is withholding. */
    int withheld();

    /** Sends the oldest withheld stanzas without waiting for the standby, until at most {@code remaining} are left. */
    void releaseWithheld(int remaining);

    /**
     * Forgets the stanzas that were waiting for the standby's acknowledgement before being sent, because their stream
     * has closed. They remain in the unacknowledged queue.
     */
    void discardWithheld();

    /** Keeps an outbound stanza of a migrating session until its replica has been restored. */
    void bufferUntilRestored(UnacknowledgedQueue.SentStanza sent, StanzaOrigin origin);

    /** Removes and returns the stanzas that {@link #bufferUntilRestored} has kept, because the session has closed. */
    List<UnacknowledgedQueue.SentStanza> drainBuffered();

    /**
     * Restarts replication that was paused for lack of memory, and trims the duplicate filter under memory pressure.
     * Called about once a second.
     */
    void tick();

    /** Returns whether {@link #tick} has nothing to do while the node has enough memory. */
    boolean isIdle();
}
