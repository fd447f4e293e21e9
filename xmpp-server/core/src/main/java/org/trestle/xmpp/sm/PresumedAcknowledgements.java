package org.trestle.xmpp.sm;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;

/**
 * Keeps the {@link UnacknowledgedQueue} of a slowed sender from overflowing. The client's acknowledgements wait behind its
 * own stanzas, for as long as it likes to send too fast. Before the queue or the node's memory fills, the stanzas that
 * the connection has accepted are therefore presumed to have arrived. If a resumption shows that they have not, it fails.
 * Confined to the session's event loop.
 */
final class PresumedAcknowledgements {
    /** Within this time, the kernel notices that a peer has stopped accepting data. */
    private static final Duration MIN_AGE = Duration.ofSeconds(2);

    /** Applies instead while sessions are about to lose their replicas or to be shed, which is worse than a failed resumption. */
    private static final Duration MIN_AGE_UNDER_PRESSURE = Duration.ofMillis(500);

    private static final int STANZAS_PER_CHECK = 16;

    private record Kept(int count, UnacknowledgedQueue.SentStanza sent) {}

    private final ClientSession session;
    private final UnacknowledgedQueue queue;

    /** The presumed stanzas that must be routed again if the session ends before the client confirms them. */
    private final Queue<Kept> kept = new ArrayDeque<>(0);

    private long keptBytes;

    /** How far the queue's count is ahead of the client's. */
    private int unconfirmed;

    PresumedAcknowledgements(ClientSession session, UnacknowledgedQueue queue) {
        this.session = session;
        this.queue = queue;
    }

    int unconfirmed() {
        return unconfirmed;
    }

    /** Returns whether the queue and the kept stanzas have reached this many quarters of their limit. */
    boolean isFilledTo(int quarters) {
        return reaches(quarters, queue.size() + kept.size(), queue.bytes() + keptBytes);
    }

    /** Returns whether {@link #makeRoom}, which may need a system call, should follow the stanza that was just queued. */
    boolean isCheckDue() {
        return isFilledTo(3) || queue.size() % STANZAS_PER_CHECK == 0;
    }

    private boolean reaches(int quarters, long stanzas, long bytes) {
        StreamManagementLimits limits = session.context().limits().management();
        return 4 * stanzas >= (long) quarters * limits.stanzas() || 4 * bytes >= (long) quarters * limits.bytes();
    }

    /** Shortens the queue if that is necessary, except for its newest {@code withheld} stanzas. Returns whether it did. */
    boolean makeRoom(int withheld) {
        SessionMemoryBudgets memory = session.context().memory();
        // This node's own replicas show how full the standby's are likely to be.
        boolean isUnderPressure = memory.isUnderPressure()
                || memory.replicas().used() > memory.replicas().limit() / 2;
        if ((!isFilledTo(2) && !isUnderPressure && memory.isMostlyFree())
                || !session.stream().hasAcceptedOutputWithin(MIN_AGE)) {
            return false;
        }
        Instant old = session.context().timers().now().minus(isUnderPressure ? MIN_AGE_UNDER_PRESSURE : MIN_AGE);
        int before = unconfirmed;
        while (queue.size() > withheld
                && (queue.oldest().at().isBefore(old) || reaches(2, queue.size(), queue.bytes()))) {
            UnacknowledgedQueue.SentStanza sent = queue.oldest();
            queue.acknowledge(queue.acknowledged() + 1);
            unconfirmed++;
            if (sent.isReroutable() && !isStored(sent.stanza())) {
                kept.add(new Kept(queue.acknowledged(), sent));
                keptBytes += sent.stanza().footprint();
                session.memory().retain(sent.stanza());
            }
        }
        return unconfirmed != before;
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
        while (!kept.isEmpty() && kept.element().count - count <= 0) {
            removeKept();
        }
        return true;
    }

    private boolean isMissingPresumed(int count) {
        int missing = queue.acknowledged() - count;
        return missing > 0 && missing <= unconfirmed;
    }

    /** Removes and returns the kept stanzas. */
    List<UnacknowledgedQueue.SentStanza> drain() {
        List<UnacknowledgedQueue.SentStanza> all = new ArrayList<>();
        while (!kept.isEmpty()) {
            all.add(removeKept());
        }
        return all;
    }

    private UnacknowledgedQueue.SentStanza removeKept() {
        UnacknowledgedQueue.SentStanza sent = kept.remove().sent;
        keptBytes -= sent.stanza().footprint();
        session.memory().release(sent.stanza());
        return sent;
    }
}
