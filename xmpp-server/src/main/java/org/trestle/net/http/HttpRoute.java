package org.trestle.net.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Serves some paths. Called on the connection's event loop; must not block. */
public interface HttpRoute {

    /** Whether this path is its own; the first route that says so gets the request. */
    boolean serves(String path);

    /** Whether everybody may ask it without TLS; others are sent on to HTTPS. */
    default boolean isPlain() {
        return false;
    }

    /** The largest content that it takes, in bytes; what is larger is refused while it comes. */
    default int mostContent() {
        return 0;
    }

    /** The largest content, in bytes, of those whom {@link #knows} does not know. */
    default int mostOfStrangers() {
        return mostContent();
    }

    /**
     * Whether this is the content of a client that has logged in, as can be told from its beginning; its connection counts no
     * more among those of strangers.
     */
    default boolean knows(byte[] content) {
        return false;
    }

    /**
     * Checks the credentials of a request before a large body is buffered.
     *
     * @param head the request without its body
     * @return the refusal, or an empty result if the body may be read
     */
    default CompletionStage<Optional<HttpAnswer>> authorizeBody(HttpRequest head) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** The answer; it may come later, and closes the connection when it fails. */
    CompletionStage<HttpAnswer> answer(HttpRequest request);

    /**
     * Takes connections that become WebSockets (RFC 6455), too.
     *
     * @param subprotocol which the client must offer
     * @param mostOfStrangers largest message in bytes until the client has logged in
     * @param mostFrame largest message from then on: {@link WebSocketLink#known}
     * @param opener makes who reads the messages, and judges whether a text is one: its bytes are as they came
     */
    record WebSocket(String subprotocol, int mostOfStrangers, int mostFrame, Opener opener) {

        /** Makes what handles the frames of one connection, or null to refuse it because a limit is reached. */
        public interface Opener {
            /** Why this client is not taken; null when it is. */
            default @Nullable HttpAnswer refusal(HttpRequest request) {
                return null;
            }

            @Nullable
            ChannelHandler open(HttpRequest request, WebSocketLink link);
        }
    }

    /** Not null when the path is one for WebSockets; other requests for it are answered by {@link #answer}. */
    default @Nullable WebSocket webSocket() {
        return null;
    }

    /** Says why a request is not taken before it gets here, in the form that this route's own errors have. */
    default HttpAnswer refusal(HttpResponseStatus status, String why) {
        return HttpAnswer.refusal(status, why);
    }

    /** An answer that is there at once. */
    static CompletionStage<HttpAnswer> now(HttpAnswer answer) {
        return CompletableFuture.completedFuture(answer);
    }
}
