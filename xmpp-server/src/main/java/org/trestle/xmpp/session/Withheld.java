package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Stanzas for one stream that the heir may not know of yet. A client says only how many it has: had it one that the heir lacks, nobody
 * could tell which one after this node, and it would come again. Confined to the loop of the session.
 */
final class Withheld implements Runnable {
    private final Deque<Stanza> stanzas = new ArrayDeque<>(1);
    private final Consumer<Stanza> stream;

    Withheld(Consumer<Stanza> stream) {
        this.stream = stream;
    }

    void add(Stanza stanza) {
        stanzas.add(stanza);
    }

    int size() {
        return stanzas.size();
    }

    /** The oldest one is known. */
    @Override
    public void run() {
        Stanza oldest = stanzas.poll();
        if (oldest != null) {
            stream.accept(oldest);
        }
    }

    /** The stream is gone. */
    void forget() {
        stanzas.clear();
    }
}
