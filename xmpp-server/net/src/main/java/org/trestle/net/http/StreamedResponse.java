package org.trestle.net.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.net.buffer.FairReader;

/**
 * Writes the pieces of a {@link BodySource}, each after the socket has accepted the previous one. Confined to the
 * connection's event loop.
 */
final class StreamedResponse {
    private final ChannelHandlerContext context;
    private final BodySource source;
    private final Runnable onProgress;
    private final ChannelPromise written;
    private long remainingBytes;

    private StreamedResponse(ChannelHandlerContext context, BodySource source, long length, Runnable onProgress) {
        this.context = context;
        this.source = source;
        this.remainingBytes = length;
        this.onProgress = onProgress;
        this.written = context.newPromise();
    }

    /**
     * Writes the head and the body, and closes the source. If the returned future fails, the caller must close the
     * connection, which tells the client that the body is incomplete.
     */
    static ChannelFuture write(
            ChannelHandlerContext context,
            io.netty.handler.codec.http.HttpResponse head,
            BodySource source,
            boolean headOnly,
            Runnable onProgress) {
        StreamedResponse response = new StreamedResponse(context, source, headOnly ? 0 : source.length(), onProgress);
        response.written.addListener(done -> source.close());
        response.send(head);
        return response.written;
    }

    private void send(HttpObject part) {
        context.writeAndFlush(part).addListener(done -> {
            if (!done.isSuccess()) {
                written.setFailure(done.cause());
            } else if (part instanceof LastHttpContent) {
                written.setSuccess();
            } else if (remainingBytes == 0) {
                send(LastHttpContent.EMPTY_LAST_CONTENT);
            } else {
                onProgress.run();
                source.next().whenCompleteAsync(this::sendPiece, this::executeInTurn);
            }
        });
    }

    private void executeInTurn(Runnable task) {
        context.executor().execute(() -> FairReader.shareOf(context.channel()).run(task));
    }

    private void sendPiece(byte @Nullable [] piece, @Nullable Throwable failure) {
        if (piece == null) {
            written.setFailure(new IOException("the response body cannot be read", failure));
        } else {
            remainingBytes -= piece.length;
            send(new DefaultHttpContent(Unpooled.wrappedBuffer(piece)));
        }
    }
}
