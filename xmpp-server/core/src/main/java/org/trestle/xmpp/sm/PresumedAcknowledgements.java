package org.trestle.xmpp.sm;

import java.time.Duration;
import java.time.Instant;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stream.InputState;

/**
 * Keeps the {@link UnacknowledgedQueue} of a slowed sender from overflowing, for example with the reflections of its room messages.
 * Normally its input just waits for its acknowledgements, which the stream reads ahead, and the queue keeps every stanza.
 *
 * <p>No acknowledgement can be seen from a client that has left, or whose input exceeds the memory for reading ahead. The queue then
 * keeps only the newest stanzas, and the older ones are presumed to have arrived. A resumption that needs one of them fails. Confined
 * to the session's event loop.
 */
final class PresumedAcknowledgements {
    /** Within this time, the kernel notices that a peer has stopped accepting data. */
    private static final Duration MIN_AGE = Duration.ofSeconds(2);

    /** Applies instead while sessions are about to lose their replicas or to be shed, which is worse than a failed resumption. */
    private static final Duration MIN_AGE_UNDER_PRESSURE = Duration.ofMillis(500);

    private static final int STANZAS_PER_CHECK = 16;

    private final ClientSession session;
    private final UnacknowledgedQueue queue;

    /** How far the queue's count is ahead of the client's. */
    private int unconfirmed;

    /** For how many ticks the input has waited at {@link #waitingNumber} without an acknowledgement. */
    private int waitingTicks;

    private int waitingNumber;

    PresumedAcknowledgements(ClientSession session, UnacknowledgedQueue queue) {
        this.session = session;
        this.queue = queue;
    }

    int unconfirmed() {
        return unconfirmed;
    }

    boolean needsAcknowledgement() {
        return isFilledTo(1) && session.isResumable() && !hasWaitExpired();
    }

    private boolean hasWaitExpired() {
        return waitingTicks > session.context().limits().pingTimeout().toSeconds();
    }

    /** Lets the input continue if its client neither acknowledges nor resumes. Called about once a second. */
    void tick(int nextSequenceNumber) {
        if (needsAcknowledgement() && session.stream().inputState() != InputState.CURRENT) {
            waitingTicks = nextSequenceNumber == waitingNumber ? waitingTicks + 1 : 0;
            waitingNumber = nextSequenceNumber;
            if (hasWaitExpired()) {
                session.updateReading();
            }
        }
    }

    private boolean mayPresume() {
        return switch (session.stream().inputState()) {
            case CURRENT -> false;

            case UNREAD -> session.stream().hasAcceptedOutputWithin(MIN_AGE);
            case READ_AHEAD, DISCONNECTED -> hasWaitExpired() || !session.isResumable();
            case CLOSED -> true;
        };
    }

    /** Returns whether the queue has reached this many quarters of its limit. */
    boolean isFilledTo(int quarters) {
        StreamManagementLimits limits = session.context().limits().management();
        return 4L * queue.size() >= (long) quarters * limits.stanzas()
                || 4 * queue.bytes() >= (long) quarters * limits.bytes();
    }

    /** Returns whether {@link #makeRoom}, which may need a system call, should follow the stanza that was just queued. */
    boolean isCheckDue() {
        return isFilledTo(3) || queue.size() % STANZAS_PER_CHECK == 0;
    }

    /** Shortens the queue if that is necessary, except for its newest {@code withheld} stanzas. Returns whether it did. */
    boolean makeRoom(int withheld) {
        SessionMemoryBudgets memory = session.context().memory();
        // This node's own replicas show how full the standby's are likely to be.
        boolean isUnderPressure = memory.isUnderPressure()
                || memory.replicas().used() > memory.replicas().limit() / 2;
        boolean savesMemory = isUnderPressure || !memory.isMostlyFree();
        if (!(savesMemory || isFilledTo(2)) || !mayPresume()) {
            return false;
        }
        Instant old = session.context().timers().now().minus(isUnderPressure ? MIN_AGE_UNDER_PRESSURE : MIN_AGE);
        int before = unconfirmed;
        while (queue.size() > withheld
                && ((savesMemory && queue.oldest().at().isBefore(old)) || isFilledTo(2))
                && !isOnlyCopy(queue.oldest())) {
            queue.acknowledge(queue.acknowledged() + 1);
            unconfirmed++;
        }
        return unconfirmed != before;
    }

    /** Such a stanza must be routed again if the session ends, so it stays in the queue and in the replica. */
    private boolean isOnlyCopy(UnacknowledgedQueue.SentStanza sent) {
        return sent.isReroutable() && !isStored(sent.stanza());
    }

    /** Returns whether the account's archive or offline storage has the stanza (XEP-0359). */
    private boolean isStored(Stanza stanza) {
        Element id = stanza instanceof Message ? stanza.child("stanza-id", "urn:xmpp:sid:0") : null;
        return id != null && session.address().bare().toString().equals(id.attribute("by"));
    }

    /** Like {@link UnacknowledgedQueue#acknowledge}, but also accepts a count that covers only some presumed stanzas. */
    boolean acknowledge(int count) {
        if (!isMissingPresumed(count) && !queue.acknowledge(count)) {
            return false;
        }
        unconfirmed = queue.acknowledged() - count;
        waitingTicks = 0;

        return true;
    }

    private boolean isMissingPresumed(int count) {
        int missing = queue.acknowledged() - count;
        return missing > 0 && missing <= unconfirmed;
    }
}
