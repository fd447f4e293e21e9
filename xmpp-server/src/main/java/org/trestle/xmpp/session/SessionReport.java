package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;

/** What the heir of this node is told of one session that can be resumed. Confined to the loop of the session. */
final class SessionReport {
    /** The duplicate filter keeps this many senders while the node is short of memory. */
    private static final int SENDERS_UNDER_PRESSURE = 64;

    private final ClientSession session;
    private final Copies copies;
    private @Nullable Heard heard;
    /** Of the stanza that is being delivered. */
    private String sender = "";

    private int number;
    /** Where the log says what is being delivered; 0 when it does not come from there. */
    private long entry;

    private int place;
    private long lastEntry;
    private int lastPlace;
    /** What only this node has until the heir has heard of it, and its sender does not send again. */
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

    /** From now on the heir is told; also when it should have been before, and nobody was there. */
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

    /** What the heir knows stays as it is: something that was said of the session may be lost, and what follows would not fit. */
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

    /** Whether the session has not had this stanza, by its sender's number. */
    boolean isNew(String from, int by) {
        Heard known = heard;
        if (known == null) {
            known = new Heard();
            heard = known;
        }
        from(from, by);
        return known.isNew(from, by);
    }

    /** Of the stanza that is being delivered. */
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

    /** What follows is in the log there; 0: no more. */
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

    /** One of the counts is another. */
    void counted() {
        if (isTold && !isTouched && copies.isOn()) {
            isTouched = true;
            copies.touched(session);
        }
    }

    /** Something in the {@link SessionState} is another. */
    void changed() {
        pauseIfTooLarge();
        if (isTold) {
            isChanged = true;
            counted();
        }
    }

    /** At the end of the turn. */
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
