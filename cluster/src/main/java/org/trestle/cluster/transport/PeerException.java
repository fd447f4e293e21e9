package org.trestle.cluster.transport;

import org.trestle.cluster.api.NodeRpc;

/** A request to a peer failed or got no response. */
public final class PeerException extends Exception implements NodeRpc.Failure {
    private static final long serialVersionUID = 1L;

    /** Begins the answer to a request for which the peer has no handler. Every release sends these words. */
    static final String UNKNOWN_SUBJECT = "this node does not answer ";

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

    @Override
    public boolean wasAnswered() {
        return kind == Kind.FAILED;
    }

    /** Returns whether the peer has closed the connection of a non-member before the request. */
    public boolean isClosedToJoiningNodes() {
        return String.valueOf(getMessage()).endsWith(OutboundJoinRequest.CLOSED);
    }

    /** Returns whether the peer has no handler for the request, as opposed to one that has failed. */
    public boolean isUnknownSubject() {
        return kind == Kind.FAILED && String.valueOf(getMessage()).contains(UNKNOWN_SUBJECT);
    }
}
