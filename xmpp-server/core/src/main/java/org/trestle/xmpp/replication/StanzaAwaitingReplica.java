package org.trestle.xmpp.replication;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.trestle.xmpp.sm.UnacknowledgedQueue;

/**
 * A stanza that was delivered to a migrating session before its replica arrived. The sender's session and sequence
 * number are kept so that duplicates can be filtered once the replica is restored. The number is 0 if the stanza has
 * none.
 */
record StanzaAwaitingReplica(UnacknowledgedQueue.SentStanza sent, String sender, int sequenceNumber) {
    /**
     * Returns the stanzas in arrival order, except that a late stanza moves ahead of its sender's stanzas with a higher
     * sequence number. No stanza moves back, where it could fall behind a later one from the log. A stanza can arrive after a later one from the same sender if the session's previous node had to forward it.
     */
    static List<StanzaAwaitingReplica> inOrder(List<StanzaAwaitingReplica> arrived) {
        Map<String, Queue<StanzaAwaitingReplica>> bySender = new HashMap<>();
        for (StanzaAwaitingReplica each : arrived) {
            if (each.sequenceNumber != 0) {
                bySender.computeIfAbsent(
                                each.sender,
                                first -> new PriorityQueue<>(
                                        (a, b) -> Integer.signum(a.sequenceNumber - b.sequenceNumber)))
                        .add(each);
            }
        }
        List<StanzaAwaitingReplica> all = new ArrayList<>(arrived.size());
        for (StanzaAwaitingReplica each : arrived) {
            if (each.sequenceNumber == 0) {
                all.add(each);
                continue;
            }
            Queue<StanzaAwaitingReplica> pending = Objects.requireNonNull(bySender.get(each.sender));
            while (!pending.isEmpty() && pending.element().sequenceNumber - each.sequenceNumber <= 0) {
                all.add(pending.remove());
            }
        }
        return all;
    }
}
