package org.trestle.bridge.link;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Counts the stanzas from a node, and those of them that the cluster need not return if the connector vanishes. The counts wrap
 * around at 2^32. Confined to the link's thread.
 */
final class ReceivedCount {
    /** The numbers of the messages that the program has yet to confirm. */
    private final Deque<Integer> unconfirmed = new ArrayDeque<>();

    private int received;

    void increment() {
        received++;
    }

    int received() {
        return received;
    }

    /** Returns the number of stanzas that precede the oldest unconfirmed message. */
    int confirmed() {
        return unconfirmed.isEmpty() ? received : unconfirmed.element() - 1;
    }

    /** Marks the latest stanza as unconfirmed. */
    void awaitConfirmation() {
        unconfirmed.add(received);
    }

    void confirmOldest() {
        unconfirmed.remove();
    }
}
