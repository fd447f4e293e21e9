package org.trestle.xmpp.stream.c2s;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;

/** The result of a request to resume a stream (XEP-0198 5). */
public sealed interface ResumeResult {

    /**
     * The session continues on this stream, and {@code listener} receives the client's stanzas.
     *
     * @param handled the number of the client's stanzas that the server has handled
     */
    record Resumed(StreamListener listener, int handled) implements ResumeResult {}

    /**
     * The session does not exist. The client may bind a resource instead.
     *
     * @param handled the number of the client's stanzas that the session had handled when it ended, or null if unknown
     */
    record Failed(StanzaError.Condition condition, @Nullable Integer handled) implements ResumeResult {}

    /** The client's request is inconsistent with the session, so the stream is closed. */
    record Broken(StreamError error) implements ResumeResult {}

    /**
     * This node cannot take over the session now, but another node may. The connection is closed silently, because
     * clients give up their session after a refusal or an error.
     */
    record NotNow() implements ResumeResult {}
}
