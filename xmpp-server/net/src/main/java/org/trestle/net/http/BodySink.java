package org.trestle.net.http;

import java.util.concurrent.CompletionStage;

/** Receives a request body piece by piece. It is called on the connection's event loop and must not block. */
public interface BodySink {
    /** Consumes the next piece. The server reads no more of the body until the stage completes. */
    CompletionStage<Void> write(byte[] piece);

    /** Returns the response. It is called after the last piece has been written. */
    CompletionStage<HttpRouteResponse> finish();

    /** Returns the response to a failure of {@link #write} or {@link #finish}. */
    HttpRouteResponse failureResponse(Throwable failure);

    /**
     * Releases the sink's resources. It is called exactly once, and never while a {@link #write} or {@link #finish} is
     * still in progress.
     */
    void close();
}
