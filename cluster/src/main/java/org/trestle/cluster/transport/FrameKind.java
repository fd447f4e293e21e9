package org.trestle.cluster.transport;

import org.jspecify.annotations.Nullable;

/** The type of a frame, with its code on the wire. */
enum FrameKind {
    /** The first frame from each side, with the protocol version and the link's role. */
    HELLO(1),
    REQUEST(2),
    RESPONSE(3),
    /** Sent instead of a response if the request failed. The body is the error message in UTF-8. */
    FAILURE(4),
    /** A one-way message, which gets no response. */
    TELL(5);

    private static final FrameKind[] KINDS = values();
    private final int code;

    FrameKind(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static @Nullable FrameKind of(int code) {
        return code >= 1 && code <= KINDS.length ? KINDS[code - 1] : null;
    }
}
