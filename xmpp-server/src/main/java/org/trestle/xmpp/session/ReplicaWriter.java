package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.endpoint.DuplicateFilter;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointMemory;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.MemoryLimits;

/**
 * Encodes the changes of one resumable session as replication records for the standby. It also owns the session's
 * duplicate filter. Confined to the session's event loop.
 */
final class ReplicaWriter {
    /** The duplicate filter keeps this many senders while the node is short of memory. */
    private static final int SENDERS_UNDER_PRESSURE = 64;

    private final ClientSession session;
    private final SessionReplication replication;
    private @Nullable DuplicateFilter duplicateFilter;
    /** The sender's session ID for the stanza being delivered. */
    private String sender = "";

    private int number;
    /** The log index of the stanza being delivered, or 0 if it does not come from the log. */
    private long logIndex;

    private int indexInEntry;
    private long lastLogIndex;
    private int lastIndexInEntry;
    /**
     * Stanzas that exist only on this node until the standby acknowledges them, because their sender cannot resend
     * them.
     */
    private final Deque<SoleCopy> soleCopies = new ArrayDeque<>(0);

    private boolean isReplicated;
    /** Whether replication is interrupted for lack of memory, and resumes when the session's queue is small. */
    private boolean isPaused;

    private boolean isDirty;
    private boolean isStateDirty;

    private record SoleCopy(UnacknowledgedQueue.Sent sent, String sender, int number) {}

    ReplicaWriter(ClientSession session, SessionReplication replication) {
        this.session = session;
        this.replication = replication;
    }

    /**
     * Starts replication with a full snapshot. If there is no standby yet, the snapshot is sent when one is assigned.
     */
    void begin() {
        isReplicated = true;
        isPaused = false;
        session.memory().replicated(replication.hasStandby());
        if (replication.hasStandby()) {
            replication.replicateSnapshot(session);
        }
    }

    /** Removes the replica from the standby until the session's queue is small. */
    void pause() {
        if (isReplicated) {
            end();
            isPaused = true;
        }
    }

    private void pauseIfTooLarge() {
        if (isReplicated && replication.hasStandby() && session.memory().isTooLargeToReplicate()) {
            session.context().memory().replicas().recordRefusal();
            pause();
        }
    }

    /** Called about once a second. */
    void tick() {
        EndpointMemory memory = session.memory();
        memory.replicated(isReplicated && replication.hasStandby());
        if (isPaused && memory.backlogBytes() <= MemoryLimits.SMALL_BACKLOG_BYTES && !memory.isTooLargeToReplicate()) {
            begin();
        }
        if (duplicateFilter != null && session.admission().isUnderPressure()) {
            duplicateFilter.trim(SENDERS_UNDER_PRESSURE);
        }
    }

    /** Returns the heap that the duplicate filter holds, in bytes. */
    long footprint() {
        return duplicateFilter == null ? 0 : duplicateFilter.footprint();
    }

    boolean isReplicated() {
        return isReplicated;
    }

    /**
     * Stops replication and leaves the replica unchanged, because a record may have been lost and later ones would be
     * inconsistent. Stanzas that exist only here are set aside until this node serves again.
     */
    void stop() {
        isReplicated = false;
        isPaused = false;
        session.memory().replicated(false);
        soleCopies.forEach(each -> session.shared()
                .failover()
                .routeWhenServing(session.id(), each.sent.stanza(), each.sender, each.number));
        soleCopies.clear();
    }

    void end() {
        if (isReplicated && replication.hasStandby()) {
            replication.deleteReplica(session);
        }
        isReplicated = false;
        isPaused = false;
        session.memory().replicated(false);
    }

    /** Records the sender's sequence number and returns false if the stanza is a duplicate. */
    boolean isNew(String from, int sequenceNumber) {
        DuplicateFilter filter = duplicateFilter;
        if (filter == null) {
            filter = new DuplicateFilter();
            duplicateFilter = filter;
        }
        from(from, sequenceNumber);
        return filter.isNew(from, sequenceNumber);
    }

    /** Sets the sender and sequence number of the stanza being delivered. */
    void from(String origin, int sequenceNumber) {
        sender = origin;
        number = sequenceNumber;
    }

    String sender() {
        return sender;
    }

    int number() {
        return number;
    }

    /** Sets the log position of the stanzas delivered next. An index of 0 clears it. */
    void fromLog(long newLogIndex, int newIndexInEntry) {
        logIndex = newLogIndex;
        indexInEntry = newIndexInEntry;
        if (newLogIndex != 0) {
            lastLogIndex = newLogIndex;
            lastIndexInEntry = newIndexInEntry;
        }
    }

    void sent(UnacknowledgedQueue.Sent sent, @Nullable StanzaSource source) {
        pauseIfTooLarge();
        if (isReplicated && replication.hasStandby()) {
            SessionReplica.writeSent(replication.nextRecord(session), sender, number, logIndex, indexInEntry, sent);
            if (number != 0 && source instanceof Endpoint here && !here.isResumable()) {
                soleCopies.add(new SoleCopy(sent, sender, number));
                replication.whenReplicated(session, soleCopies::poll);
            }
        }
        sender = "";
        number = 0;
    }

    void present(boolean available, Jid origin, String of) {
        if (isReplicated && replication.hasStandby()) {
            SessionReplica.writePresence(
                    replication.nextRecord(session), available, new PresenceSender(origin.toString(), of));
        }
    }

    /** Schedules the replication of the handled and acknowledged counts. */
    void countsChanged() {
        if (isReplicated && !isDirty && replication.hasStandby()) {
            isDirty = true;
            replication.markDirty(session);
        }
    }

    /** Schedules the replication of the {@link SessionState}. */
    void stateChanged() {
        pauseIfTooLarge();
        if (isReplicated) {
            isStateDirty = true;
            countsChanged();
        }
    }

    /** Writes the scheduled records. Called at the end of the event loop iteration. */
    void write(int handled, int acknowledged) {
        isDirty = false;
        if (isPaused) {
            return;
        }
        if (isStateDirty) {
            isStateDirty = false;
            SessionReplica.writeState(replication.nextRecord(session), session.state());
        }
        SessionReplica.writeCounts(replication.nextRecord(session), handled, acknowledged);
    }

    SessionReplica copy(int handled, int acknowledged) {
        DuplicateFilter filter = duplicateFilter;
        return new SessionReplica(
                session.address().toString(),
                session.state(),
                handled,
                acknowledged,
                filter == null ? new DuplicateFilter() : filter,
                lastLogIndex,
                lastIndexInEntry);
    }

    void restore(SessionReplica copy) {
        duplicateFilter = copy.duplicateFilter();
        lastLogIndex = copy.logIndex();
        lastIndexInEntry = copy.indexInEntry();
    }
}
