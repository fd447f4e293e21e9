package org.trestle.xmpp.stream;

/**
 * Receives the amount of memory that a stream holds for its peer. Each call replaces the previous value of the same
 * kind, and the stream reports zero for every kind when its connection has closed. Called on the event loop of the
 * stream.
 */
public interface BufferUsageListener {
    /**
     * Reports the heap taken by outbound stanzas that are queued until the result of the binding, resumption or
     * handshake has been sent.
     */
    void earlyStanzas(long bytes);

    /** Reports encoded output on the heap that the peer has not fetched. */
    void heapOutput(long bytes);

    /** Reports encoded output in direct memory that the socket has not accepted. */
    void directOutput(long bytes);

    /** Returns whether a stream that has ended must discard its output instead of waiting for the peer to read it. */
    boolean mustDiscard();
}
