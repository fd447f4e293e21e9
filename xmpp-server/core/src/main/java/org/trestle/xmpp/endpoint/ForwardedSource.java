package org.trestle.xmpp.endpoint;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.base.budget.Priority;

/**
 * The source of a message that a room forwards for a sender, such as a private message or an invitation. The message keeps
 * the sender's sequence number, so that its recipient can discard it if the sender resends it after a failover, and is
 * archived for its recipient. It is otherwise routed like a stanza of the server. Only {@link StanzaRouter#routeOnBehalfOf}
 * accepts this source, on the sender's event loop.
 *
 * @param sequenceNumber 0 if duplicates cannot be detected
 * @param index tells apart the copies of one stanza, starting at 0
 * @param onCommit receives the commit that archives the message, which must precede the sender's later stanzas
 */
public record ForwardedSource(
        ConnectedPeer sender, String sequenceId, int sequenceNumber, int index, Consumer<CompletionStage<?>> onCommit)
        implements StanzaSource {

    /** Must be called while the sender's stanza is being handled. Each recipient may get one stanza with this source. */
    public static ForwardedSource of(ConnectedPeer sender, int index) {
        return new ForwardedSource(sender, sender.sequenceId(), sender.sequenceNumber(), index, sender::deferAckUntil);
    }

    /** Returns the source of a message that is sent after the handler of the sender's stanza has returned. */
    public static ForwardedSource unnumbered(ConnectedPeer sender, Consumer<CompletionStage<?>> onCommit) {
        return new ForwardedSource(sender, "", 0, 0, onCommit);
    }

    @Override
    public Priority priority() {
        return Priority.RESERVED;
    }

    @Override
    public void pauseReading(Object holder) {}

    @Override
    public void resumeReading(Object holder) {}
}
