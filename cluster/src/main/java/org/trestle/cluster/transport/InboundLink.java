package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;

/**
 * An inbound connection from another node. It authenticates the peer, checks that it is in the address book, and reads
 * the link's role from the greeting. Afterwards it accepts only requests or only one-way messages, depending on that
 * role.
 */
final class InboundLink extends ChannelInboundHandlerAdapter implements FrameSink {
    private static final Logger LOG = LoggerFactory.getLogger(InboundLink.class);

    /** Each peer has two links for the log. */
    private static final int MAX_WAITING_FOR_LOG_LOOP = 32;

    private final PeerLinkDependencies context;
    private final InboundConnections accepted;
    private final PeerTls tls;
    private final FrameDecoder decoder = new FrameDecoder(FrameWireFormat.MAX_HELLO_BYTES, this);
    private final DisconnectCauseClassifier ending = new DisconnectCauseClassifier();
    private @Nullable ChannelHandlerContext channel;
    private @Nullable Peer peer;
    private @Nullable FrameWriter outbox;
    private @Nullable PeerLinkType role;
    private Timers.@Nullable Timer deadline;
    private boolean helloSeen;
    private boolean counted;
    private long instance = PeerInstances.UNKNOWN;
    private boolean isFromClone;
    private int answering;

    InboundLink(PeerLinkDependencies context, InboundConnections accepted) {
        this.context = context;
        this.accepted = accepted;
        this.tls = context.tls();
    }

    PeerTls tls() {
        return tls;
    }

    FrameDecoder decoder() {
        return decoder;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx;
        deadline = context.timers.after(
                context.limits.handshakeTime(), () -> ctx.executor().execute(this::onHandshakeTimeout));
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        cancelDeadline();
    }

    private void onHandshakeTimeout() {
        if (role == null) {
            reject(TransportMeters.Reason.HANDSHAKE);
        }
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel();
            deadline = null;
        }
    }

    private void reject(TransportMeters.Reason reason) {
        context.meters.rejected(reason);
        ChannelHandlerContext open = channel;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (ending.event(event)) {
            ctx.close();
        }
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                onHandshake(ctx);
            } else {
                LOG.debug("peer={} handshake failed: {}", ctx.channel().remoteAddress(), handshake.cause());
                reject(TransportMeters.Reason.HANDSHAKE);
            }
        }
    }

    private void onHandshake(ChannelHandlerContext ctx) {
        NodeId node;
        try {
            node = context.authenticate(ctx.channel(), false);
        } catch (CertificateException untrusted) {
            reject(TransportMeters.Reason.STRANGER);
            return;
        }
        Peer known = context.peer(node);
        if (known == null) {
            LOG.debug(
                    "node={} address={} is not a member; closed",
                    node,
                    ctx.channel().remoteAddress());
            reject(TransportMeters.Reason.NOT_A_MEMBER);
            return;
        }
        peer = known;
        outbox = new FrameWriter(ctx.channel(), context.limits.queueBytes(), context.meters);
        accepted.authenticated(node, ctx.channel());
        if (context.peer(node) == null) {
            ctx.close(); // The peer was removed from the address book in the meantime.
        }
    }

    @Override
    public void bytesReceived() {
        Peer known = peer;
        if (known != null && counted) {
            known.lastHeard().set(context.timers.nanos());
        }
    }

    @Override
    public void frame(FrameKind kind, String subject, long id, ByteBuf body) {
        Peer known = peer;
        FrameWriter out = outbox;
        if (known == null || out == null) {
            malformed("a frame before the handshake");
        } else if (!helloSeen && kind == FrameKind.HELLO && body.readableBytes() >= 2) {
            int newest = body.readUnsignedByte();
            int code = body.readUnsignedByte();
            int oldest = body.isReadable() ? body.readUnsignedByte() : newest;
            int link = body.isReadable() ? body.readUnsignedByte() : FrameWireFormat.UNPLACED_LINK;
            int pair = link == FrameWireFormat.PAIRED_LINK && body.readableBytes() >= Short.BYTES
                    ? body.readUnsignedShort()
                    : -1;
            if (body.readableBytes() >= FrameWireFormat.INSTANCE_BYTES) {
                instance = body.readLong();
                isFromClone = body.readBoolean();
            }
            Runnable answer = () -> onGreeting(known, newest, oldest, code, out);
            if (body.isReadable() && body.readUnsignedByte() == FrameWireFormat.LOG_LINK) {
                joinLogPlane(out, answer);
            } else {
                joinPlane(link, pair, answer);
            }
        } else if (role == PeerLinkType.TELLS && kind == FrameKind.TELL) {
            dispatchMessage(known.node(), subject, body);
        } else if (role == PeerLinkType.REQUESTS && kind == FrameKind.REQUEST) {
            dispatchRequest(known.node(), subject, id, ByteBufUtil.getBytes(body), out);
        } else {
            malformed("a frame of kind " + kind + ", which is not allowed on this link");
        }
    }

    /**
     * Moves the connection to the event loop that will read it, and then answers the peer's greeting from there. That
     * loop handles either control traffic (elections and failure detection) or client traffic. The peer sends nothing until
     * it has the answer.
     *
     * @param link the kind of link that the greeting names
     * @param pair the number of the peer's event loop, or -1
     */
    private void joinPlane(int link, int pair, Runnable answer) {
        helloSeen = true;
        ControlPlaneEventLoops threads = context.threads;
        ChannelHandlerContext open = channel;
        if (threads == null || open == null) {
            answer.run();
            return;
        }
        cancelDeadline();
        AcceptedChannelDispatcher.move(open.channel(), loopFor(link, pair, threads), () -> {
            if (open.channel().isActive()) {
                answer.run();
            }
        });
    }

    /** Like {@link #joinPlane}, but refuses the connection if earlier ones still wait, as they do during a disk stall. */
    private void joinLogPlane(FrameWriter out, Runnable answer) {
        helloSeen = true;
        ControlPlaneEventLoops threads = context.threads;
        ChannelHandlerContext open = channel;
        if (threads == null || open == null) {
            answer.run();
        } else if (context.waitingForLogLoop.get() >= MAX_WAITING_FOR_LOG_LOOP) {
            reject(TransportMeters.Reason.QUEUE_FULL);
        } else {
            context.waitingForLogLoop.incrementAndGet();
            cancelDeadline();
            AcceptedChannelDispatcher.move(open.channel(), threads.log(), () -> {
                context.waitingForLogLoop.decrementAndGet();
                out.flushAtOnce();
                if (open.channel().isActive()) {
                    answer.run();
                }
            });
        }
    }

    private EventLoop loopFor(int link, int pair, ControlPlaneEventLoops threads) {
        if (link == FrameWireFormat.CONTROL_LINK) {
            return threads.control();
        }
        return pair >= 0 ? context.dataLoops.get(pair % context.dataLoops.size()) : context.group.next();
    }

    private void onGreeting(Peer known, int newest, int oldest, int code, FrameWriter out) {
        ChannelHandlerContext open = channel;
        if (open == null) {
            return;
        }
        int version = Math.min(newest, FrameWireFormat.VERSION);
        boolean isCompatible = version >= oldest && context.versions.agree(open.channel(), version);
        ByteBuf greeting = Unpooled.buffer();
        greeting.writeByte(isCompatible ? version : FrameWireFormat.VERSION);
        if (!isCompatible) {
            out.add(FrameKind.HELLO, "", 0, greeting);
            if (FeatureLevelProbe.isProbe(newest, oldest)) {
                loop(open::close);
                return;
            }
            context.incompatible(known, newest);
            // Close the connection only after this node's greeting has been flushed, so that the other node also learns
            // that the protocol versions are incompatible.
            loop(() -> malformed(FrameWireFormat.incompatibleMessage(newest)));
            return;
        }
        PeerLinkType requested = PeerLinkType.of(code);
        if (requested == null) {
            out.add(FrameKind.HELLO, "", 0, greeting);
            malformed("an unknown link role " + code);
            return;
        }
        if (context.isClone() || isFromClone) {
            greeting.release();
            refuseClone(known, open);
            return;
        }
        boolean admitted = known.instances().admit(instance);
        if (instance != PeerInstances.UNKNOWN) {
            long silence =
                    Math.max(0, context.timers.nanos() - known.lastHeard().get());
            greeting.writeLong(context.instance).writeLong(admitted ? FrameWireFormat.ADMITTED : silence);
        }
        out.add(FrameKind.HELLO, "", 0, greeting);
        if (!admitted) {
            loop(() -> reject(TransportMeters.Reason.DUPLICATE));
            return;
        }
        role = requested;
        context.markCompatible(known);
        counted = true;
        bytesReceived();
        DisconnectCauseClassifier.watch(open.channel());
        known.connections().opened();
        context.onInboundLink.accept(known.node());
        cancelDeadline();
        decoder.limit(context.limits.frameBytes());
    }

    private void refuseClone(Peer known, ChannelHandlerContext open) {
        if (isFromClone && open.channel().remoteAddress() instanceof InetSocketAddress remote) {
            known.instances().cloneSeen(NetUtil.toAddressString(remote.getAddress()), context.timers.nanos());
        }
        reject(TransportMeters.Reason.DUPLICATE);
    }

    private void loop(Runnable task) {
        ChannelHandlerContext open = channel;
        if (open != null) {
            open.executor().execute(task);
        }
    }

    private void dispatchMessage(NodeId from, String subject, ByteBuf body) {
        BiConsumer<NodeId, ByteBuf> handler = context.messageHandlers.get(subject);
        if (handler != null) {
            context.meters.messageReceived();
            try {
                handler.accept(from, body);
            } catch (RuntimeException failed) {
                LOG.error("node={} the handler of a \"{}\" message failed", from, subject, failed);
            }
        }
    }

    private void dispatchRequest(NodeId from, String subject, long id, byte[] body, FrameWriter out) {
        BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler = context.handlers.get(subject);
        if (handler == null) {
            answer(id, out, null, new IllegalStateException(PeerException.UNKNOWN_SUBJECT + "\"" + subject + "\""));
        } else if (answering >= context.limits.pendingRequests()) {
            answer(id, out, null, new IllegalStateException("too many requests are pending on this node"));
        } else {
            answering++;
            call(handler, from, body).whenComplete((result, failure) -> {
                ChannelHandlerContext open = channel;
                if (open == null) {
                    return;
                }
                if (open.executor().inEventLoop()) {
                    answered(id, out, result, failure);
                } else {
                    open.executor().execute(() -> answered(id, out, result, failure));
                }
            });
        }
    }

    private static CompletionStage<byte[]> call(
            BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler, NodeId from, byte[] body) {
        try {
            return handler.apply(from, body);
        } catch (RuntimeException failed) {
            LOG.error("node={} a request failed", from, failed);
            return CompletableFuture.failedFuture(failed);
        }
    }

    private void answered(long id, FrameWriter out, byte @Nullable [] result, @Nullable Throwable failure) {
        answering--;
        answer(id, out, result, failure);
    }

    private void answer(long id, FrameWriter out, byte @Nullable [] result, @Nullable Throwable failure) {
        boolean sent;
        if (result == null) {
            sent = out.add(FrameKind.FAILURE, "", id, failure(failure));
        } else if (FrameWireFormat.FIXED + result.length > context.limits.frameBytes()) {
            sent = out.add(FrameKind.FAILURE, "", id, failure(new IllegalStateException("the answer is too long")));
        } else {
            sent = out.add(FrameKind.RESPONSE, "", id, result);
        }
        if (!sent) {
            // The output queue is full, so the peer is not reading its responses. Close the connection, unless the peer
            // has already disconnected.
            reject(TransportMeters.Reason.QUEUE_FULL);
        }
    }

    private static byte[] failure(@Nullable Throwable failure) {
        return ErrorMessageFormatter.stated(failure).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void malformed(String description) {
        LOG.debug("peer={} sent {}", peer, description);
        reject(TransportMeters.Reason.MALFORMED);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        accepted.unregister(peer == null ? null : peer.node(), ctx.channel());
        if (peer != null && counted) {
            peer.instances().closed(instance);
            peer.connections().closed(ending);
        }
        if (outbox != null) {
            outbox.close();
        }
        ctx.fireChannelInactive();
    }

    /** Closes the connection on any error, without affecting other connections. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ending.failed();
        boolean network = cause instanceof IOException || cause.getCause() instanceof IOException;
        if (!network && peer != null) {
            LOG.error("peer={} connection failed", peer, cause);
        } else {
            LOG.debug("peer={} connection failed: {}", ctx.channel().remoteAddress(), cause.toString());
        }
        ctx.close();
    }
}
