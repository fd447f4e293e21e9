package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;

/**
 * Encodes the changes of one resumable session as replication records for the standby. It also owns the session's
 * duplicate filter. Confined to the session's event loop.
 */
final class SessionReport {
    /** The duplicate filter keeps this many senders while the node is short of memory. */
    private static final int SENDERS_UNDER_PRESSURE = 64;

    private final ClientSession session;
    private final Copies copies;
    private @Nullable Heard heard;
    /** The sender's session ID for the stanza being delivered. */
    private String sender = "";

    private int number;
    /** The log index of the stanza being delivered, or 0 if it does not come from the log. */
    private long entry;

    private int place;
    private long lastEntry;
    private int lastPlace;
    /**
     * Stanzas that exist only on this node until the standby acknowledges them, because their sender cannot resend
     * them.
     */
    private final Deque<Unique> unique = new ArrayDeque<>(0);

    private boolean isTold;
    /** Whether replication is interrupted for lack of memory, and resumes when the session's queue is small. */
    private boolean isPaused;

    private boolean isTouched;
    private boolean isChanged;

    private record Unique(Unacknowledged.Sent sent, String sender, int number) {}

    SessionReport(ClientSession session, Copies copies) {
        this.session = session;
        this.copies = copies;
    }

    /**
     * Starts replication with a full snapshot. If there is no standby yet, the snapshot is sent when one is assigned.
     */
    void begin() {
        isTold = true;
        isPaused = false;
        session.memory().replicated(copies.isOn());
        if (copies.isOn()) {
            copies.whole(session);
        }
    }

    /** Removes the replica from the standby until the session's queue is small. */
    void pause() {
        if (isTold) {
            end();
            isPaused = true;
        }
    }

    private void pauseIfTooLarge() {
        if (isTold && copies.isOn() && session.memory().isTooLargeToReplicate()) {
            session.context().memory().replicas().recordRefusal();
            pause();
        }
    }

    /** Called about once a second. */
    void tick() {
        EndpointMemory memory = session.memory();
        memory.replicated(isTold && copies.isOn());
        if (isPaused && memory.backlogBytes() <= MemoryLimits.SMALL_BACKLOG_BYTES && !memory.isTooLargeToReplicate()) {
            begin();
        }
        if (heard != null && session.admission().isUnderPressure()) {
            heard.trim(SENDERS_UNDER_PRESSURE);
        }
    }

    /** Returns the heap that the duplicate filter holds, in bytes. */
    long footprint() {
        return heard == null ? 0 : heard.footprint();
    }

    boolean isTold() {
        return isTold;
    }

    /**
     * Stops replication and leaves the replica unchanged, because a record may have been lost and later ones would be
     * inconsistent. Stanzas that exist only here are set aside until this node serves again.
     */
    void stop() {
        isTold = false;
        isPaused = false;
        session.memory().replicated(false);
        unique.forEach(each ->
                session.context().switchboard().later(session.id(), each.sent.stanza(), each.sender, each.number));
        unique.clear();
    }

    void end() {
        if (isTold && copies.isOn()) {
            copies.over(session);
        }
        isTold = false;
        isPaused = false;
        session.memory().replicated(false);
    }

    /** Records the sender's sequence number and returns false if the stanza is a duplicate. */
    boolean isNew(String from, int by) {
        Heard known = heard;
        if (known == null) {
            known = new Heard();
            heard = known;
        }
        from(from, by);
        return known.isNew(from, by);
    }

    /** Sets the sender and sequence number of the stanza being delivered. */
    void from(String who, int by) {
        sender = who;
        number = by;
    }

    String sender() {
        return sender;
    }

    int number() {
        return number;
    }

    /** Sets the log position of the stanzas delivered next. An index of 0 clears it. */
    void fromLog(long newEntry, int newPlace) {
        entry = newEntry;
        place = newPlace;
        if (newEntry != 0) {
            lastEntry = newEntry;
            lastPlace = newPlace;
        }
    }

    void sent(Unacknowledged.Sent sent, @Nullable Source source) {
        pauseIfTooLarge();
        if (isTold && copies.isOn()) {
            SessionCopy.writeSent(copies.word(session), sender, number, entry, place, sent);
            if (number != 0 && source instanceof Endpoint here && !here.isResumable()) {
                unique.add(new Unique(sent, sender, number));
                copies.whenKnown(session, unique::poll);
            }
        }
        sender = "";
        number = 0;
    }

    void present(boolean available, Jid who, String of) {
        if (isTold && copies.isOn()) {
            SessionCopy.writePresence(copies.word(session), available, new SessionCopy.Present(who.toString(), of));
        }
    }

    /** Schedules the replication of the handled and acknowledged counts. */
    void counted() {
        if (isTold && !isTouched && copies.isOn()) {
            isTouched = true;
            copies.touched(session);
        }
    }

    /** Schedules the replication of the {@link SessionState}. */
    void changed() {
        pauseIfTooLarge();
        if (isTold) {
            isChanged = true;
            counted();
        }
    }

    /** Writes the scheduled records. Called at the end of the event loop iteration. */
    void write(int handled, int acknowledged) {
        isTouched = false;
        if (isPaused) {
            return;
        }
        if (isChanged) {
            isChanged = false;
            SessionCopy.writeState(copies.word(session), session.state());
        }
        SessionCopy.writeCounts(copies.word(session), handled, acknowledged);
    }

    SessionCopy copy(int handled, int acknowledged) {
        Heard known = heard;
        return new SessionCopy(
                session.address().toString(),
                session.state(),
                handled,
                acknowledged,
                known == null ? new Heard() : known,
                lastEntry,
                lastPlace);
    }

    void restore(SessionCopy copy) {
        heard = copy.heard();
        lastEntry = copy.entry();
        lastPlace = copy.place();
    }
}
