package org.trestle.xmpp.replication;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.trestle.protocol.stanza.Stanza;

/**
 * Holds back the outbound stanzas of one stream until the standby node has acknowledged them. A resuming client reports
 * only how many stanzas it has received, so the replica must contain every one of them. Otherwise a stanza could be
 * delivered twice after a failover. Confined to the session's event loop.
 */
final class UnreplicatedStanzas implements Runnable {
    private final Deque<Stanza> stanzas = new ArrayDeque<>(1);
    private final Consumer<Stanza> stream;

    UnreplicatedStanzas(Consumer<Stanza> stream) {
        this.stream = stream;
    }

    void add(Stanza stanza) {
        stanzas.add(stanza);
    }

    int size() {
        return stanzas.size();
    }

    /** Sends the oldest stanza, which the standby has now acknowledged. */
    @Override
    public void run() {
        Stanza oldest = stanzas.poll();
        if (oldest != null) {
            stream.accept(oldest);
        }
    }

    /** Discards the stanzas because the stream has closed. */
    void clear() {
        stanzas.clear();
    }
}
