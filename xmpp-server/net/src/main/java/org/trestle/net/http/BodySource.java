package org.trestle.net.http;

import java.util.concurrent.CompletionStage;

/** Produces a response body piece by piece. It is called on the connection's event loop and must not block. */
public interface BodySource {
    /** Returns the total size of the pieces in bytes. */
    long length();

    /** Returns the next piece, which is not empty. It is called when the socket has accepted the previous piece. */
    CompletionStage<byte[]> next();

    /**
     * Releases the source's resources. It is called exactly once, and never while a call to {@link #next} is still in
     * progress.
     */
    void close();
}
