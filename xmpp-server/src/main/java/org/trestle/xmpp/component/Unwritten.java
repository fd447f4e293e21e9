package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.session.EndpointMemory;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Stanza;

/**
 * What was given to the stream of a component and not yet to its socket, oldest first: when the connection is lost, this goes to the
 * next one. Confined to the loop of the stream.
 */
final class Unwritten {

    /**
     * @param number how many stanzas the stream had with this one
     * @param stanza null when nothing has to be written
     * @param source null for what this server says itself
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

    /** One that is not for the stream, and has its turn behind those that are. */
    void skip(Source source) {
        if (all.isEmpty()) {
            source.written();
        } else {
            all.add(new Given(last, null, source));
        }
    }

    /** The socket has so many, of which the sources are told. */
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

    /** Takes out what others have sent. */
    void drain(BiConsumer<Stanza, Source> to) {
        for (Given first = all.poll(); first != null; first = all.poll()) {
            release(first);
            if (first.stanza != null && first.source != null) {
                to.accept(first.stanza, first.source);
            }
        }
    }
}
