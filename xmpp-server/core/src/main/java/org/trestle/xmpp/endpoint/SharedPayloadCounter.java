package org.trestle.xmpp.endpoint;

import java.util.IdentityHashMap;
import java.util.Objects;
import org.trestle.protocol.stanza.Stanza;

/** Measures the heap of a queue in which the copies of a room stanza share their payload. Not thread-safe. */
final class SharedPayloadCounter {
    /** The heap of a queued stanza whose content and addresses belong to other objects. */
    static final int COPY_BYTES = 128;

    private static final class Use {
        final int bytes;
        int copies;

        Use(int bytes) {
            this.bytes = bytes;
        }
    }

    private final IdentityHashMap<byte[], Use> uses = new IdentityHashMap<>();

    /** Returns the heap that the stanza adds to the queue. */
    int add(Stanza stanza) {
        if (!isShareable(stanza)) {
            return stanza.footprint();
        }
        Use use = uses.computeIfAbsent(stanza.payload(), first -> new Use(stanza.footprint()));
        return ++use.copies == 1 ? use.bytes : COPY_BYTES;
    }

    /** Returns the heap that the removal of an added stanza frees. */
    int remove(Stanza stanza) {
        if (!isShareable(stanza)) {
            return stanza.footprint();
        }
        Use use = Objects.requireNonNull(uses.get(stanza.payload()));
        if (--use.copies > 0) {
            return COPY_BYTES;
        }
        uses.remove(stanza.payload());
        return use.bytes;
    }

    /** Unrelated stanzas without content may have the same empty array, but each has attributes of its own. */
    private static boolean isShareable(Stanza stanza) {
        return stanza.payload().length > 0;
    }
}
