package org.trestle.xmpp.stream;

import java.util.concurrent.CompletionStage;
import org.trestle.xmpp.xml.StartTag;
import org.trestle.xmpp.xml.Token;

/** What one kind of stream does with what its peer says: how it begins, and which elements it knows. On the stream's loop. */
interface Protocol {

    /** The peer opened the stream, or opened it anew. */
    void header(StartTag tag);

    void child(Token.Child child);

    /** Our header, for a stream that ends before it was said. */
    OwnHeader ownHeader();

    /**
     * Whether the peer may be about to resume a session. A node that cannot serve it closes the connection without a stream
     * error, which would make clients such as Jitsi's forget their resumption ID.
     */
    default boolean mayResume() {
        return false;
    }

    /** The stream is over. Called once. */
    default void over() {}

    /** The stream reads nothing until {@code work} has completed. */
    default void awaits(CompletionStage<?> work) {}
}
