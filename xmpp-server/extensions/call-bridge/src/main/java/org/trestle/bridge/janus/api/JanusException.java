package org.trestle.bridge.janus.api;

/** A request that Janus has refused or has not answered. */
public final class JanusException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The code of a request that got no answer. */
    static final int NO_ANSWER = 0;

    private static final int NO_SUCH_FEED = 428;
    private static final int PLUGIN_INVALID_SDP = 437;
    private static final int CORE_INVALID_SDP = 465;

    private final int code;

    JanusException(int code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    public boolean isInvalidSdp() {
        return code == CORE_INVALID_SDP || code == PLUGIN_INVALID_SDP;
    }

    public boolean isUnknownFeed() {
        return code == NO_SUCH_FEED;
    }
}
