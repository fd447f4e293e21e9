package org.trestle.net.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.HandlerPolicy;

/** Handles the requests for a set of paths. It is called on the connection's event loop and must not block. */
public interface HttpRoute {

    /** Whether this route handles the path. The first matching route receives the request. */
    boolean serves(String path);

    /** Declares who may use this route and what a request costs. The route itself must enforce the access rule. */
    HandlerPolicy policy();

    /** Whether any client may use this route without TLS. Otherwise, plaintext requests are redirected to HTTPS. */
    default boolean isPlain() {
        return false;
    }

    /** Returns the maximum body size in bytes. A larger body is refused while it is being received. */
    default int maxBodyBytes() {
        return 0;
    }

    /** Returns the maximum body size in bytes for clients that {@link #isAuthenticated} does not recognize. */
    default int maxUnauthenticatedBytes() {
        return maxBodyBytes();
    }

    /**
     * Whether the beginning of this body identifies an authenticated client. If so, its connection no longer counts as
     * unauthenticated.
     */
    default boolean isAuthenticated(byte[] content) {
        return false;
    }

    /**
     * Checks the credentials of a request before a large body is buffered.
     *
     * @param head the request without its body
     * @return the refusal, or an empty result if the body may be read
     */
    default CompletionStage<Optional<HttpRouteResponse>> authorizeBody(HttpRequest head) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Whether the body of this request goes to {@link #openSink} instead of being buffered for {@link #answer}. */
    default boolean streamsBody(HttpRequest head) {
        return false;
    }

    /**
     * Checks the credentials and the size of a request whose body is streamed. The connection closes after the response.
     *
     * @param head the request without its body
     * @throws RefusedException if the body must not be read
     */
    default BodySink openSink(HttpRequest head) throws RefusedException {
        throw new RefusedException(
                refusal(HttpResponseStatus.BAD_REQUEST, "a request for this URL must not have a body"));
    }

    /** Carries the response to a request whose body is refused. */
    final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient HttpRouteResponse response;

        public RefusedException(HttpRouteResponse response) {
            super(response.status().toString(), null, false, false);
            this.response = response;
        }

        public HttpRouteResponse response() {
            return response;
        }
    }

    /** Returns the response, which may complete later. If the stage fails, the connection is closed. */
    CompletionStage<HttpRouteResponse> answer(HttpRequest request);

    /**
     * The WebSocket support of a route (RFC 6455).
     *
     * @param subprotocol the subprotocol that the client must offer
     * @param maxUnauthenticatedBytes the maximum message size before authentication, in bytes
     * @param maxMessageBytes the maximum message size after {@link UpgradedWebSocketConnection#authenticated}, in bytes
     * @param opener creates the message handler, which receives the raw bytes and must validate their encoding
     */
    record WebSocket(String subprotocol, int maxUnauthenticatedBytes, int maxMessageBytes, Opener opener) {

        /**
         * Creates the frame handler of one connection, or returns null to refuse the connection because a limit is
         * reached.
         */
        public interface Opener {
            /** Returns the error response if this client is refused, or null if it is accepted. */
            default @Nullable HttpRouteResponse refusal(HttpRequest request) {
                return null;
            }

            @Nullable
            ChannelHandler open(HttpRequest request, UpgradedWebSocketConnection link);
        }
    }

    /**
     * Returns the route's WebSocket support, or null if it has none. Requests without an upgrade still go to
     * {@link #answer}.
     */
    default @Nullable WebSocket webSocket() {
        return null;
    }

    /**
     * Creates the response for an error that the HTTP server detects before it calls this route, such as an oversized
     * body. A route overrides this to use its own error format.
     */
    default HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        return HttpRouteResponse.refusal(status, reason);
    }

    /** Returns a completed stage with this response. */
    static CompletionStage<HttpRouteResponse> now(HttpRouteResponse answer) {
        return CompletableFuture.completedFuture(answer);
    }
}
