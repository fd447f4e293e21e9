package org.trestle.cluster.transport;

/** A request to a peer failed or got no response. */
public final class PeerException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The type of the failure. */
    public enum Kind {
        /** The connection was refused, so the peer did not receive the request. */
        REFUSED,
        /** There is no connection or no address, so the peer did not receive the request. */
        UNREACHABLE,
        /** The request was sent, but it timed out or the connection was lost. Its outcome is unknown. */
        TIMEOUT,
        /** The peer answered that its handler failed. */
        FAILED
    }

    private final Kind kind;

    public PeerException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
