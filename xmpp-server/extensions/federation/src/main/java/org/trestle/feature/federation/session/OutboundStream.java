package org.trestle.feature.federation.session;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;

/**
 * The sending direction of an authenticated stream with another server, as an outbound link uses it. Confined to the
 * federation event loop.
 */
public interface OutboundStream {

    /**
     * Receives the events that the sender of outbound stanzas needs from this stream, such as acknowledgements and its
     * closing.
     */
    interface Listener {
        /**
         * Reports the peer's handled count for the previous stream, which it sends in answer to a resumption request.
         * Returns false if the count does not match the stanzas that were sent.
         */
        boolean previousCount(int count);

        /** Reports that stanzas may be sent on a stream that this server has initiated. */
        void ready(boolean resumed);

        /** Reports that the peer has acknowledged this many more stanzas. */
        void acknowledged(int stanzas);

        void writable();

        /**
         * @param rejected whether the peer ended the stream with an error that blames this server's output, such as
         *     {@code policy-violation}
         */
        void closed(String reason, boolean rejected);
    }

    /**
     * Enables stream management on a stream that this server has initiated, or resumes the previous stream. Ends with
     * {@link Listener#ready} or {@link Listener#closed}.
     */
    void initiate(Listener outbound, @Nullable String previousId);

    /** Sets the listener for outbound stanzas on a bidirectional stream that the peer has initiated. */
    void listen(Listener outbound);

    /** Returns whether this server has opened the connection. */
    boolean isInitiated();

    /** Returns whether the peer acknowledges stanzas. */
    boolean isManaged();

    /** Returns the ID with which the initiating server can resume the stream, or null. */
    @Nullable
    String resumptionId();

    boolean isOpen();

    boolean isWritable();

    void send(Stanza stanza);

    void requestAcknowledgement();

    /** Ends the stream without losing inbound stanzas. */
    void closeGracefully(@Nullable StreamError error, String reason);

    /** Ends the stream and handles no further input. */
    void close(StreamError error);

    /** Closes the connection without ending the stream, so that it can be resumed. */
    void abort(String reason);
}
