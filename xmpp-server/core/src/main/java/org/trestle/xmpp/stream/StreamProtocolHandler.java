package org.trestle.xmpp.stream;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

/**
 * The behavior of one kind of stream: how it is negotiated, and which elements it accepts. Called on the stream's event
 * loop.
 */
public interface StreamProtocolHandler {

    /** Handles the header with which the peer opens or restarts the stream. */
    void header(StartTag tag);

    void child(Token.Child child);

    /** Returns the server's header, for a stream that is closed before a header has been sent. */
    ServerHeader serverHeader();

    /**
     * Returns whether the peer may be about to resume a session. If so, a node that cannot serve the peer closes the
     * connection silently, because a stream error would make clients such as Jitsi's forget their resumption ID.
     */
    default boolean mayResume() {
        return false;
    }

    /** Returns whether the peer awaits the answer to a resumption request. */
    default boolean isResuming() {
        return false;
    }

    /** Called once, when the stream has ended. */
    default void streamEnded() {}

    /** Called when the stream suspends its input until {@code work} has completed. */
    default void awaits(CompletionStage<?> work) {}
}
