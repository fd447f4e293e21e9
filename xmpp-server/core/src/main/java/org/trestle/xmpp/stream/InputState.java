package org.trestle.xmpp.stream;

/** Describes the input that a peer has sent, and that its stream has not handled yet because of backpressure. */
public enum InputState {
    /** No input waits. */
    CURRENT,
    /** Input waits, and the stream reads ahead, so it sees the peer's acknowledgements. */
    READ_AHEAD,
    /** The stream has no memory to read further ahead, so the peer's acknowledgements may be unread. */
    UNREAD,
    /** The waiting input ends with the closing tag. */
    CLOSED,
    /** The connection has ended behind the waiting input, and no closing tag has been seen. */
    DISCONNECTED;

    /** Returns whether the stream will end by itself when the waiting input has been handled. */
    public boolean isFinal() {
        return this == CLOSED || this == DISCONNECTED;
    }
}
