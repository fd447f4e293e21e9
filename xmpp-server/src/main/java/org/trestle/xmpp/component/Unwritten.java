package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.session.EndpointMemory;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Stanza;

/**
 * The stanzas that were passed to a component's stream but not yet written to its socket, oldest first. If the
 * connection is lost, they are rerouted to the next one. Confined to the stream's event loop.
 */
final class Unwritten {

    /**
     * @param number the stream's stanza count including this stanza
     * @param stanza null for a skipped stanza
     * @param source null for the server's own stanzas
     */
    private record Given(
            int number, @Nullable Stanza stanza, @Nullable Source source) {}

    private final Deque<Given> all = new ArrayDeque<>();
    private final EndpointMemory memory;
    private int last;

    Unwritten(EndpointMemory memory) {
        this.memory = memory;
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    void add(Stanza stanza, @Nullable Source source) {
        all.add(new Given(++last, stanza, source));
        memory.retain(stanza);
    }

    /** Confirms a dropped stanza to its source, in order after the stanzas that are still unwritten. */
    void skip(Source source) {
        if (all.isEmpty()) {
            source.written();
        } else {
            all.add(new Given(last, null, source));
        }
    }

    /** Confirms the stanzas up to this count, which have reached the socket, to their sources. */
    void written(int stanzas) {
        for (Given first = all.peek(); first != null && first.number - stanzas <= 0; first = all.peek()) {
            all.remove();
            release(first);
            if (first.source != null) {
                first.source.written();
            }
        }
    }

    private void release(Given given) {
        if (given.stanza != null) {
            memory.release(given.stanza);
        }
    }

    /** Empties the queue, and passes on every stanza except the server's own. */
    void drain(BiConsumer<Stanza, Source> to) {
        for (Given first = all.poll(); first != null; first = all.poll()) {
            release(first);
            if (first.stanza != null && first.source != null) {
                to.accept(first.stanza, first.source);
            }
        }
    }
}
