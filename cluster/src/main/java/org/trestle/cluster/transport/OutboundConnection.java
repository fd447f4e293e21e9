package org.trestle.cluster.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException.Kind;

/**
 * One attempt to connect to a peer, and the resulting connection. It connects, performs the TLS handshake, verifies the
 * peer's node ID, and exchanges greetings. It notifies its {@link OutboundLink} once when the connection is ready for
 * frames, and once when it has failed or closed.
 */
final class OutboundConnection extends ChannelInboundHandlerAdapter implements FrameSink {
    /** The link is writable until this many bytes are queued, and again once the queue has drained to a quarter. */
    static final int HIGH_WATER = 1 << 20;

    private final PeerLinkDependencies context;
    private final OutboundLink link;
    private final EventLoop loop;
    private final PeerTls tls;
    private final FrameDecoder decoder = new FrameDecoder(FrameWireFormat.MAX_HELLO_BYTES, this);
    private Timers.@Nullable Timer deadline;
    private @Nullable Channel channel;
    private @Nullable FrameWriter outbox;
    private final DisconnectCauseClassifier ending = new DisconnectCauseClassifier();
    private @Nullable String failureReason;

    /** The diagnosis if the attempt ends now. */
    private DialFailure diagnosis = DialFailure.UNREACHABLE;

    private long lastRead;
    private long greetingSent;
    private long instance = PeerInstances.UNKNOWN;
    private boolean greeted;
    private boolean over;

    OutboundConnection(PeerLinkDependencies context, OutboundLink link) {
        this.context = context;
        this.link = link;
        this.loop = link.loop();
        this.tls = context.tls();
        this.lastRead = context.timers.nanos();
    }

    void start() {
        deadline = context.timers.after(context.limits.handshakeTime(), () -> loop.execute(this::onHandshakeTimeout));
        context.lookup
                .lookup(link.peer().address().host())
                .whenComplete((address, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        connect(address);
                    } else {
                        diagnosis = DialFailure.UNRESOLVED;
                        end(Kind.UNREACHABLE, "cannot resolve this host name");
                    }
                }));
    }

    private void connect(InetAddress address) {
        if (over) {
            return;
        }
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(context.socketType())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(HIGH_WATER / 4, HIGH_WATER))
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                        context.limits.handshakeTime().toMillis())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel newChannel) {
                        context.enableKeepAlive(newChannel.config());
                        SslHandler ssl = new SslHandler(tls.client());
                        ssl.setHandshakeTimeoutMillis(
                                context.limits.handshakeTime().toMillis());
                        ssl.setCloseNotifyFlushTimeoutMillis(0);
                        newChannel.pipeline().addLast(ssl, decoder, OutboundConnection.this);
                    }
                });
        ChannelFuture connecting = bootstrap.connect(
                new InetSocketAddress(address, link.peer().address().port()));
        channel = connecting.channel();
        connecting.addListener(done -> {
            if (done.cause() != null) {
                connectFailed(done.cause());
            }
        });
    }

    private void connectFailed(Throwable cause) {
        if (ConnectionRefusalDetector.is(cause)) {
            diagnosis = DialFailure.REFUSED;
            end(Kind.REFUSED, "connection refused");
        } else {
            end(Kind.UNREACHABLE, "cannot connect: " + FailureCauses.describe(cause));
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (ending.event(event)) {
            end(Kind.UNREACHABLE, "the connection was lost");
        }
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                onHandshake(ctx);
            } else {
                diagnosis = diagnoseHandshake(handshake.cause());
                end(
                        Kind.UNREACHABLE,
                        "the TLS handshake with this cluster's certificates failed: "
                                + ErrorMessageFormatter.root(handshake.cause()));
            }
        }
    }

    private DialFailure diagnoseHandshake(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClusterCaVerifier.UnknownIssuerException unknown && unknown.isOtherCluster) {
                return DialFailure.OTHER_CLUSTER;
            }
            if (cause instanceof CertificateException) {
                return tls.clockProblem() == null ? DialFailure.UNTRUSTED : DialFailure.CERTIFICATE_DATES;
            }
        }
        return failure instanceof SslHandshakeTimeoutException ? DialFailure.UNRESPONSIVE : DialFailure.UNREACHABLE;
    }

    private void onHandshake(ChannelHandlerContext ctx) {
        NodeId expected = link.peer().node();
        try {
            NodeId found = context.authenticate(ctx.channel(), true);
            if (!found.equals(expected)) {
                context.meters.rejected(TransportMeters.Reason.STRANGER);
                diagnosis = DialFailure.OTHER_NODE;
                end(Kind.UNREACHABLE, "another node answers there: " + found);
                return;
            }
        } catch (CertificateException untrusted) {
            context.meters.rejected(TransportMeters.Reason.STRANGER);
            diagnosis = diagnoseHandshake(untrusted);
            end(Kind.UNREACHABLE, ErrorMessageFormatter.root(untrusted));
            return;
        }
        // In TLS 1.3, the client's handshake completes before the server has checked the client's certificate.
        diagnosis = DialFailure.REJECTED;
        FrameWriter out = new FrameWriter(ctx.channel(), context.limits.queueBytes(), context.meters);
        outbox = out;
        ByteBuf greeting = Unpooled.buffer();
        greeting.writeByte(FrameWireFormat.VERSION);
        greeting.writeByte(link.role().code());
        greeting.writeByte(context.versions.oldest());
        if (context.isControl(loop) || context.isLog(loop)) {
            greeting.writeByte(FrameWireFormat.CONTROL_LINK);
        } else if (link.role() == PeerLinkType.TELLS) {
            greeting.writeByte(FrameWireFormat.PAIRED_LINK).writeShort(context.dataLoops.indexOf(loop));
        } else {
            greeting.writeByte(FrameWireFormat.UNPLACED_LINK);
        }
        greeting.writeLong(context.instance).writeBoolean(context.isClone());
        if (context.isLog(loop)) {
            greeting.writeByte(FrameWireFormat.LOG_LINK);
            out.flushAtOnce();
        }
        greetingSent = context.timers.nanos();
        out.add(FrameKind.HELLO, "", 0, greeting);
    }

    @Override
    public void bytesReceived() {
        lastRead = context.timers.nanos();
        if (greeted) {
            link.peer().lastHeard().set(lastRead);
        }
    }

    @Override
    public void frame(FrameKind kind, String subject, long id, ByteBuf body) {
        if (over) {
            return;
        }
        FrameWriter out = outbox;
        if (greeted) {
            link.received(kind, id, body);
        } else if (kind == FrameKind.HELLO && body.isReadable() && out != null) {
            onGreeting(body, out);
        } else {
            malformed("it sent no greeting");
        }
    }

    private void onGreeting(ByteBuf answer, FrameWriter out) {
        int version = answer.readUnsignedByte();
        Channel open = channel;
        if (open == null || !context.versions.agree(open, version)) {
            refuseRelease(version);
        } else if (isAdmitted(answer)) {
            establish(out);
        } else {
            end(Kind.UNREACHABLE, "it is connected to another process with this node's identity");
        }
    }

    private void refuseRelease(int version) {
        diagnosis = DialFailure.INCOMPATIBLE;
        context.incompatible(link.peer(), version);
        malformed(FrameWireFormat.incompatibleMessage(version));
    }

    private void establish(FrameWriter out) {
        context.markCompatible(link.peer());
        if (link.peer().instances().reached(instance)) {
            context.onDisplaced.accept(link.peer().node());
        }
        Channel open = channel;
        if (open != null) {
            DisconnectCauseClassifier.watch(open);
        }
        link.peer().connections().opened();
        link.peer().connections().dialed(null);
        greeted = true;
        cancelDeadline();
        decoder.limit(context.limits.frameBytes());
        bytesReceived();
        context.meters.linkUp();
        link.up(this, out);
    }

    private boolean isAdmitted(ByteBuf answer) {
        long verdict = FrameWireFormat.ADMITTED;
        if (answer.readableBytes() >= 2 * Long.BYTES) {
            instance = answer.readLong();
            verdict = answer.readLong();
        }
        if (verdict != FrameWireFormat.ADMITTED
                && link.peer().instances().refusedFor(greetingSent - verdict, context.timers.nanos())) {
            context.markAsClone(link.peer());
        }
        return verdict == FrameWireFormat.ADMITTED && !context.isClone();
    }

    @Override
    public void malformed(String description) {
        context.meters.rejected(TransportMeters.Reason.MALFORMED);
        end(Kind.UNREACHABLE, description);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (greeted && !over) {
            link.writabilityChanged(ctx.channel().isWritable());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        end(
                Kind.UNREACHABLE,
                failureReason != null
                        ? failureReason
                        : greeted ? "the connection was lost" : "the remote node closed the connection");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ending.failed();
        failureReason = ErrorMessageFormatter.root(cause);
        ctx.close();
    }

    private void onHandshakeTimeout() {
        if (!greeted) {
            if (channel != null && channel.isActive()) {
                diagnosis = DialFailure.UNRESPONSIVE;
            }
            end(
                    Kind.UNREACHABLE,
                    "no answer within " + context.limits.handshakeTime().toMillis() + " ms");
        }
    }

    /** Returns the time of the last read, in the timers' nanoseconds. */
    long lastRead() {
        return lastRead;
    }

    /** Closes the connection and notifies the link. Idempotent. */
    void end(Kind kind, String reason) {
        if (over) {
            return;
        }
        over = true;
        if (!greeted) {
            link.peer().connections().dialed(diagnosis);
        }
        cancelDeadline();
        Channel open = channel;
        if (open != null) {
            open.close();
        }
        if (outbox != null) {
            outbox.close();
        }
        if (greeted) {
            context.meters.linkDown();
            link.peer().instances().closed(instance);
            link.peer().connections().closed(ending);
        }
        link.down(this, new PeerException(kind, link.peer() + ": " + reason));
    }

    private void cancelDeadline() {
        Timers.Timer timer = deadline;
        if (timer != null) {
            timer.cancel();
            deadline = null;
        }
    }
}
