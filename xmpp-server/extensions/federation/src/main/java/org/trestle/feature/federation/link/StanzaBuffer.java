package org.trestle.feature.federation.link;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.base.budget.BudgetShares;

/**
 * A first-in, first-out list of stanzas whose size counts against the node's memory budget for federation. Not
 * thread-safe.
 */
final class StanzaBuffer {
    private final Deque<QueuedStanza> stanzas = new ArrayDeque<>(0);
    private final BudgetShares budget;
    private long bytes;

    StanzaBuffer(BudgetShares budget) {
        this.budget = budget;
    }

    void add(QueuedStanza stanza) {
        int size = stanza.bytes();
        stanzas.add(stanza);
        bytes += size;
        budget.acquire(stanza.principal(), size);
    }

    QueuedStanza remove() {
        QueuedStanza first = stanzas.remove();
        int size = first.bytes();
        bytes -= size;
        budget.release(first.principal(), size);
        return first;
    }

    /** Removes stanzas from the head while they match, and returns them. */
    List<QueuedStanza> removeWhile(Predicate<QueuedStanza> condition) {
        List<QueuedStanza> removed = new ArrayList<>(0);
        while (!stanzas.isEmpty() && condition.test(stanzas.element())) {
            removed.add(remove());
        }
        return removed;
    }

    List<QueuedStanza> drain() {
        return removeWhile(any -> true);
    }

    /** Returns the stanzas, oldest first. The caller must not modify the collection. */
    Collection<QueuedStanza> all() {
        return stanzas;
    }

    int size() {
        return stanzas.size();
    }

    boolean isEmpty() {
        return stanzas.isEmpty();
    }

    long bytes() {
        return bytes;
    }
}
