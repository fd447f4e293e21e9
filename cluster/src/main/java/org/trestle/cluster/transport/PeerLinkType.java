package org.trestle.cluster.transport;

import org.jspecify.annotations.Nullable;

/** The purpose of a link, with its code on the wire. The connecting node states it in its greeting. */
enum PeerLinkType {
    /** The link carries the connecting node's requests and their responses. */
    REQUESTS(1),
    /** The link carries one-way messages from one event loop of the connecting node. */
    TELLS(2);

    private final int code;

    PeerLinkType(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static @Nullable PeerLinkType of(int code) {
        return code == 1 ? REQUESTS : code == 2 ? TELLS : null;
    }
}
