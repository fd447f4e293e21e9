package org.trestle.net.http;

import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Passes a request body to a {@link BodySink} in pieces, with one piece in flight. Confined to the connection's event
 * loop.
 */
final class StreamedRequest {
    static final int PIECE_BYTES = 64 * 1024;

    private final BodySink sink;
    private final Executor loop;
    private final Runnable onProgress;
    private final Consumer<HttpRouteResponse> onResponse;
    private final ByteArrayOutputStream buffered = new ByteArrayOutputStream(0);
    private boolean busy;
    private boolean complete;
    private boolean closed;

    /**
     * @param onProgress runs when the sink has consumed a piece and more input is wanted
     * @param onResponse receives the response, unless the request is abandoned first
     */
    StreamedRequest(BodySink sink, Executor loop, Runnable onProgress, Consumer<HttpRouteResponse> onResponse) {
        this.sink = sink;
        this.loop = loop;
        this.onProgress = onProgress;
        this.onResponse = onResponse;
    }

    /**
     * Returns whether more of the request body is needed from the client. It is false while the request is waiting for
     * the {@link BodySink} instead.
     */
    boolean wantsInput() {
        return !busy && !complete;
    }

    /** Adds a part of the body. Parts that follow the last one belong to a pipelined request and are ignored. */
    void add(HttpContent part) {
        if (!complete) {
            buffered.writeBytes(ByteBufUtil.getBytes(part.content()));
            complete = part instanceof LastHttpContent;
            advance();
        }
    }

    private void advance() {
        if (busy || closed) {
            return;
        }
        if (buffered.size() >= PIECE_BYTES || (complete && buffered.size() > 0)) {
            byte[] piece = buffered.toByteArray();
            buffered.reset();
            await(sink.write(piece), written -> {
                advance();
                if (wantsInput()) {
                    onProgress.run();
                }
            });
        } else if (complete) {
            await(sink.finish(), this::respond);
        }
    }

    private <T> void await(CompletionStage<T> stage, Consumer<T> next) {
        busy = true;
        stage.whenCompleteAsync(
                (result, failure) -> {
                    busy = false;
                    if (closed) {
                        sink.close();
                    } else if (failure == null) {
                        next.accept(result);
                    } else {
                        respond(sink.failureResponse(failure));
                    }
                },
                loop);
    }

    private void respond(HttpRouteResponse response) {
        close();
        onResponse.accept(response);
    }

    /**
     * Closes the {@link BodySink}. If a call to the sink is still in progress, it is closed when that call completes.
     * Idempotent.
     */
    void close() {
        if (!closed && !busy) {
            sink.close();
        }
        closed = true;
    }
}
