package org.trestle.net.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.EvictingMemoryBudget;
import org.trestle.net.buffer.FairReader;

/**
 * Serves the requests of one connection in order (RFC 9112 9.3.2). The next request is not read until the socket has
 * accepted the whole previous response. The server therefore buffers at most one response for a client that does not
 * read.
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
    /**
     * The minimum rate at which a client must read a response. The timeout for sending a response is
     * {@link HttpLimits#request} plus the time that the body takes at this rate.
     */
    private static final int MIN_READ_BYTES_PER_SECOND = 16 * 1024;

    private static final Duration LINGER = Duration.ofSeconds(1);

    /** A timeout is postponed by this much while the connection waits for a turn, because the client is not the cause. */
    private static final Duration TIMEOUT_EXTENSION = Duration.ofSeconds(1);

    private final HttpServer server;
    private final HttpPeer peer;
    private final Deque<PartialHttpRequest> waiting = new ArrayDeque<>();

    private @Nullable PartialHttpRequest incoming;
    private @Nullable ChannelFuture closing;
    private io.netty.util.concurrent.@Nullable Future<?> deadline;
    private @Nullable PartialHttpRequest answering;

    /** The request whose body is being streamed to its route, or null. The connection closes after such a request. */
    private @Nullable StreamedRequest streamed;

    private final ConnectionBufferLimiter guard;
    private final WorkShare share;
    private final PipelinedRequestThrottle gate = new PipelinedRequestThrottle(this::wantsInput);

    /**
     * Counts this connection against the node-wide limit on the number of HTTP connections. If that limit is exceeded,
     * this connection may be chosen to be closed.
     */
    private final EvictingMemoryBudget.Account slot;

    private boolean writing;
    private boolean authorizing;

    /**
     * The total number of bytes that had been passed to the HTTP decoder ({@link PipelinedRequestThrottle#fedBytes}) when it last
     * emitted a part of a request.
     */
    private long decodedBytes;

    /**
     * The largest number of bytes that the HTTP decoder has held without decoding them. It estimates the size of the
     * decoder's line buffer, which grows to the longest line and never shrinks.
     */
    private long largestUndecoded;

    HttpConnection(HttpServer server, HttpPeer peer, ConnectionBufferLimiter guard, WorkShare share) {
        this.server = server;
        this.peer = peer;
        this.guard = guard;
        this.share = share;
        this.slot = guard.budgets().httpConnections().open(guard::abort);
    }

    /**
     * Returns the handler that holds back input while a request is being answered. The caller must add it to the
     * pipeline directly before the HTTP decoder.
     */
    PipelinedRequestThrottle gate() {
        return gate;
    }

    /**
     * Returns whether the connection is ready for more input. It is also ready after it has refused a request, because
     * it then reads and discards the remaining input.
     */
    private boolean wantsInput() {
        if (closing == null && streamed != null) {
            return streamed.wantsInput();
        }
        return closing != null || (answering == null && !writing && !authorizing && waiting.isEmpty());
    }

    /**
     * Returns the number of bytes that the HTTP decoder has received but not yet decoded. Also updates their maximum,
     * {@link #largestUndecoded}.
     */
    private long undecodedBytes() {
        long undecoded = gate.fedBytes() - decodedBytes;
        largestUndecoded =
                Math.min(Math.max(largestUndecoded, undecoded), server.limits().head());
        return undecoded;
    }

    private long bufferedBytes() {
        long undecoded = undecodedBytes();
        // Estimate how many header fields the decoder holds for the incomplete request. Assume the worst case, which is
        // one field for every four bytes received.
        long fields = Math.min(undecoded / 4, CountLimitedHttpHeaders.MAX_FIELDS);
        long bytes = gate.queuedBytes()
                + largestUndecoded
                + 2 * undecoded
                + fields * PartialHttpRequest.FIELD_OVERHEAD_BYTES;
        bytes += (incoming == null ? 0 : incoming.bytes()) + (answering == null ? 0 : answering.bytes());
        for (PartialHttpRequest request : waiting) {
            bytes += request.bytes();
        }
        return closing == null ? bytes : 0;
    }

    /**
     * Sets the priority that decides which connections are closed first when the node is short of memory or has too
     * many HTTP connections. Among HTTP connections of equal priority the oldest is closed first, and this call makes
     * this connection count as the newest.
     */
    private void priority(ChannelHandlerContext context, Priority priority) {
        if (!context.isRemoved()) {
            guard.priority(priority);
            slot.clear();
            slot.set(1, priority);
        }
    }

    /**
     * Returns the callback ({@link HttpRequest#reserve}) that a request handler runs once the client has authenticated
     * as an operator. The callback protects the connection from being closed when the node is short of memory or
     * connections. It also marks the connection as authenticated and the request as an operator's.
     */
    private Runnable reserve(ChannelHandlerContext context, PartialHttpRequest request) {
        return () -> onLoop(context, () -> {
            request.ofOperator();
            share.chargeTo(() -> Principal.SERVER);
            peer.ticket().authenticated();
            priority(context, Priority.RESERVED);
        });
    }

    private static void onLoop(ChannelHandlerContext context, Runnable task) {
        if (context.executor().inEventLoop()) {
            task.run();
        } else {
            context.executor().execute(task);
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        guard.charge(ConnectionBufferLimiter.Output.HTTP);
        guard.measure(this::bufferedBytes);
        priority(context, Priority.UNAUTHENTICATED);
        setTimeout(context, server.limits().request());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        decodedBytes += undecodedBytes();
        try {
            if (closing == null && !context.isRemoved() && message instanceof HttpObject part) {
                receive(context, part);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void receive(ChannelHandlerContext context, HttpObject part) {
        if (part.decoderResult().isFailure()) {
            refuse(context, PartialHttpRequest.unreadable(part.decoderResult().cause(), routeOf(part)));
            return;
        }
        if (streamed == null && part instanceof io.netty.handler.codec.http.HttpRequest head) {
            begin(context, head);
        }
        if (streamed != null && part instanceof HttpContent piece) {
            streamed.add(piece);
            return;
        }
        PartialHttpRequest current = incoming;
        if (current == null || !(part instanceof HttpContent content)) {
            return;
        }
        HttpRouteResponse overLimit = current.add(content.content(), server.bodyBudget());
        if (overLimit != null) {
            refuse(context, overLimit);
            return;
        }
        if (part instanceof LastHttpContent) {
            incoming = null;
            waiting.add(current);
            next(context);
        } else if (current.needsAuthorization()) {
            authorize(context, current);
        }
    }

    /** Stops reading a large body until its route has checked the client's credentials. */
    private void authorize(ChannelHandlerContext context, PartialHttpRequest request) {
        if (request.isAuthenticated()) {
            priority(context, Priority.ANONYMOUS);
        }
        authorizing = true;
        request.route()
                .authorizeBody(request.withoutBody(reserve(context, request)))
                .whenComplete((refusal, failed) -> onLoop(context, () -> {
                    authorizing = false;
                    if (failed != null) {
                        exceptionCaught(context, failed);
                    } else if (refusal.isPresent() && incoming == request) {
                        refuse(context, refusal.get());
                    }
                    gate.feed();
                    guard.update();
                }));
    }

    /**
     * Returns the route (request handler) for a malformed request, so that the error response can use that route's
     * format.
     */
    private HttpRoute routeOf(HttpObject part) {
        if (part instanceof io.netty.handler.codec.http.HttpRequest head) {
            return server.route(UrlEncoding.rawPath(head.uri()));
        }
        return incoming == null ? server.route("/") : incoming.route();
    }

    private void begin(ChannelHandlerContext context, io.netty.handler.codec.http.HttpRequest head) {
        if (answering == null && !writing) {
            priority(context, Priority.UNAUTHENTICATED);
            setTimeout(context, server.limits().request());
        }
        PartialHttpRequest started = PartialHttpRequest.of(head, peer, server::route);
        HttpRouteResponse refusal = started.refusal();
        if (refusal == null && !peer.beginRequest(started.peer())) {
            refusal = started.route()
                    .refusal(
                            HttpResponseStatus.TOO_MANY_REQUESTS,
                            "too many requests from your address are in progress; retry in a moment");
        }
        if (refusal != null) {
            refuse(context, refusal);
            return;
        }
        incoming = started;
        if (started.streamsBody()) {
            stream(context, started);
        }
        if (closing == null && started.expectsContinue()) {
            context.writeAndFlush(new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
        }
    }

    private void stream(ChannelHandlerContext context, PartialHttpRequest request) {
        if (answering != null || writing) {
            refuse(context, request.route().refusal(HttpResponseStatus.BAD_REQUEST, "an upload must not be pipelined"));
            return;
        }
        try {
            streamed = new StreamedRequest(
                    request.route().openSink(request.withoutBody(() -> {})),
                    context.executor(),
                    () -> {
                        onTransferProgress(context);
                        gate.feed();
                        guard.update();
                    },
                    response -> respondAndClose(context, response));
        } catch (HttpRoute.RefusedException refused) {
            refuse(context, refused.response());
            return;
        }
        server.counters().count(HttpMetricEvent.REQUEST);
        peer.ticket().authenticated();
        priority(context, Priority.ACCOUNT);
        FairReader.chargeAsAnonymous(context.channel(), request.peer());
        onTransferProgress(context);
    }

    /**
     * Restarts the timeout when a streamed body has made progress. The timeout thus limits the gap between two pieces
     * of the body, not the whole transfer.
     */
    private void onTransferProgress(ChannelHandlerContext context) {
        peer.ticket().progress();
        setTimeout(context, server.limits().idle());
    }

    private void next(ChannelHandlerContext context) {
        if (answering != null || writing || closing != null || context.isRemoved()) {
            return;
        }
        PartialHttpRequest first = waiting.poll();
        if (first == null) {
            setTimeout(
                    context,
                    incoming == null ? server.limits().idle() : server.limits().request());
            gate.feed();
            guard.update();
            return;
        }
        HttpRoute.WebSocket socket = first.webSocket();
        if (socket != null) {
            upgrade(context, first, socket);
            return;
        }
        answering = first;
        cancelDeadline();
        boolean inSession = first.isAuthenticated();
        if (inSession) {
            peer.ticket().authenticated();
            priority(context, Priority.ANONYMOUS);
            FairReader.chargeAsAnonymous(context.channel(), first.peer());
        } else {
            share.chargeTo(first.peer()::unauthenticated);
        }
        server.counters().count(HttpMetricEvent.REQUEST);
        server.answer(first, inSession, reserve(context, first))
                .whenComplete((answer, failed) ->
                        onLoop(context, () -> share.charge(() -> answered(context, first, answer, failed))));
    }

    private void answered(
            ChannelHandlerContext context,
            PartialHttpRequest to,
            @Nullable HttpRouteResponse answer,
            @Nullable Throwable failed) {
        answering = null;
        to.release(server.bodyBudget());
        if (answer == null) {
            server.counters().count(HttpMetricEvent.INTERNAL_ERROR);
            LOG.error("HTTP request failed: internal error: {}", to.describe(), failed);
        }
        if (context.isRemoved() || closing != null) {
            if (answer != null && answer.source() != null) {
                answer.source().close();
            }
            return; // Discard the response: the client has disconnected or was already sent an error.
        }
        if (answer == null) {
            refuse(
                    context,
                    to.route()
                            .refusal(
                                    HttpResponseStatus.INTERNAL_SERVER_ERROR,
                                    "internal error; see the node's log for details"));
            return;
        }
        writing = true;
        boolean keepAlive = to.keepsAlive() && !answer.closesConnection();
        ChannelFuture written = ResponseWriter.write(context, to, answer, keepAlive, () -> onTransferProgress(context));
        if (answer.source() != null) {
            priority(context, Priority.ANONYMOUS);
            onTransferProgress(context);
        } else if (!written.isDone()) {
            setTimeout(
                    context,
                    server.limits().request().plusSeconds(answer.content().length / MIN_READ_BYTES_PER_SECOND));
        }
        if (!keepAlive) {
            closing = written.addListener(ChannelFutureListener.CLOSE);
            releaseRequests();
            return;
        }
        // A new task keeps pipelined requests from nesting on the stack.
        written.addListener(done -> context.executor().execute(() -> {
            peer.endRequest(to.peer());
            if (!done.isSuccess()) {
                writing = false;
                context.close();
            } else if (waiting.isEmpty() && gate.queuedBytes() == 0) {
                finishResponse(context);
            } else {
                share.run(() -> finishResponse(context)); // A pipelined request may have to wait for a turn.
            }
        }));
    }

    private void finishResponse(ChannelHandlerContext context) {
        writing = false;
        next(context);
    }

    /**
     * Sends an error response and closes the connection. The connection cannot be reused, because the server cannot
     * tell where the refused request ends and the next one begins.
     */
    private void refuse(ChannelHandlerContext context, HttpRouteResponse errorResponse) {
        server.counters().count(HttpMetricEvent.REFUSED);
        respondAndClose(context, errorResponse);
    }

    private void respondAndClose(ChannelHandlerContext context, HttpRouteResponse response) {
        releaseRequests();
        closing = ResponseWriter.write(context, null, response, false, () -> {})
                .addListener(written -> shutdownOutput(context.channel()));
        // Keep reading and discarding input for a short time. Closing a socket with unread input would reset the
        // connection, and the client could miss the response.
        setTimeout(context, LINGER);
        gate.feed();
    }

    /**
     * Frees the memory of all requests that are still being received or are waiting to be handled. They will not be
     * answered.
     */
    private void releaseRequests() {
        if (streamed != null) {
            streamed.close();
        }
        if (incoming != null) {
            incoming.release(server.bodyBudget());
            incoming = null;
        }
        waiting.forEach(request -> request.release(server.bodyBudget()));
        waiting.clear();
    }

    private static void shutdownOutput(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            tls.closeOutbound();
        } else if (channel instanceof DuplexChannel duplex) {
            duplex.shutdownOutput();
        }
    }

    private void upgrade(ChannelHandlerContext context, PartialHttpRequest first, HttpRoute.WebSocket socket) {
        first.release(server.bodyBudget());
        HttpRequest request = first.withoutBody(() -> {});
        HttpRouteResponse refusal = WebSockets.refusal(request, socket);
        if (refusal == null) {
            refusal = socket.opener().refusal(request);
        }
        if (refusal != null) {
            refuse(context, refusal);
            return;
        }
        UpgradedWebSocketConnection link =
                new UpgradedWebSocketConnection(context.channel(), peer.ticket(), socket.maxMessageBytes());
        io.netty.channel.ChannelHandler frames = socket.opener().open(request, link);
        if (frames == null) {
            refuse(
                    context,
                    HttpRouteResponse.refusal(
                            HttpResponseStatus.SERVICE_UNAVAILABLE,
                            "this node is not accepting clients; try another node"));
            return;
        }
        cancelDeadline();
        server.counters().count(HttpMetricEvent.WEB_SOCKET);
        releaseRequests();
        context.pipeline().remove(gate);
        guard.charge(ConnectionBufferLimiter.Output.BEFORE_LOGIN);
        guard.priority(Priority.UNAUTHENTICATED);
        WebSockets.open(context, this, first, socket, frames);
    }

    private void setTimeout(ChannelHandlerContext context, Duration time) {
        cancelDeadline();
        deadline = context.executor().schedule(() -> onTimeout(context), time.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void onTimeout(ChannelHandlerContext context) {
        PartialHttpRequest current = incoming;
        if (closing == null && streamed != null && !streamed.wantsInput()) {
            onTransferProgress(context); // The server, not the client, is delaying the upload, so restart the timeout.
        } else if (closing == null && share.isWaiting()) {
            setTimeout(context, TIMEOUT_EXTENSION);
        } else if (writing) {
            server.counters().count(HttpMetricEvent.TIMED_OUT);
            guard.abort();
        } else if (closing == null && current != null) {
            server.counters().count(HttpMetricEvent.TIMED_OUT);
            refuse(
                    context,
                    current.route()
                            .refusal(
                                    HttpResponseStatus.REQUEST_TIMEOUT,
                                    "the request was not received completely in time"));
        } else {
            context.close();
        }
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        slot.clear();
        cancelDeadline();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        cancelDeadline();
        releaseRequests();
        if (answering != null) {
            answering.abandon();
        }
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: client={} why={}", peer.peer(), cause.getMessage());
        } else {
            server.counters().count(HttpMetricEvent.INTERNAL_ERROR);
            LOG.error("closing an HTTP connection: internal error: client={}", peer.peer(), cause);
        }
        context.close();
    }
}
