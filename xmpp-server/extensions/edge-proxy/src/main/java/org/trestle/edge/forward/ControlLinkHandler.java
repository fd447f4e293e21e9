package org.trestle.edge.forward;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.ControlCodec;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.net.buffer.FairReader;

/** The edge's end of a control link. It authenticates the node, and then passes its messages to {@link NodeTunnels}. */
final class ControlLinkHandler extends SimpleChannelInboundHandler<ControlMessage> {
    private static final Logger log = LoggerFactory.getLogger(ControlLinkHandler.class);

    /**
     * The write buffer water marks of a node's control connection. If the node reads so slowly that the queued output
     * exceeds the high mark, it gets no new clients and no replies until the output falls below the low mark.
     */
    private static final WriteBufferWaterMark UNREAD_BYTES = new WriteBufferWaterMark(512 * 1024, 1024 * 1024);

    private final Dependencies edge;
    private final SocketChannel channel;
    private final InetAddress peer;
    private final Runnable authenticated;
    private final SslHandler tls;
    private final ControlCodec codec = new ControlCodec(ControlCodec.MAX_GREETING_BYTES);
    private boolean greeted;
    private @Nullable NodeTunnel node;

    /** The parts of the edge that all control links share. */
    record Dependencies(
            SslContext tls,
            Supplier<AdvertisedEdgeConfig> profile,
            ClusterEnrollmentAuthorizer gate,
            NodeTunnels nodes,
            OutboundTunnels outbound,
            EdgeTurnRelayOperations relay,
            ConnectionEventLogger journal,
            Function<ControlMessage.StatusRequest, EdgeStatusReport> report) {}

    private ControlLinkHandler(Dependencies edge, SocketChannel channel, InetAddress peer, Runnable authenticated) {
        this.edge = edge;
        this.channel = channel;
        this.peer = peer;
        this.authenticated = authenticated;
        this.tls = edge.tls().newHandler(channel.alloc());
    }

    static void install(SocketChannel channel, InetAddress peer, Dependencies edge, Runnable authenticated) {
        ControlLinkHandler handler = new ControlLinkHandler(edge, channel, peer, authenticated);
        channel.config().setWriteBufferWaterMark(UNREAD_BYTES);
        channel.pipeline().addLast(handler.tls, handler.codec, handler);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ControlMessage message)
            throws SSLPeerUnverifiedException {
        if (!channel.isActive()) {
            return;
        }
        if (node != null) {
            handle(node, message);
        } else if (greeted) {
            refuse("it sent a message before it had authenticated");
        } else {
            greeted = true;
            greet(message, CertificateFingerprint.of((X509Certificate)
                    tls.engine().getSession().getPeerCertificates()[0]));
        }
    }

    private void greet(ControlMessage message, String fingerprint) {
        if (message instanceof ControlMessage.Hello hello && hello.version() == ControlMessage.VERSION) {
            decide(edge.gate().admit(fingerprint), () -> welcome(hello, fingerprint));
        } else if (message instanceof ControlMessage.Enroll enroll && enroll.version() == ControlMessage.VERSION) {
            decide(
                    edge.gate().enroll(enroll.secret(), fingerprint),
                    () -> sendAndClose(new ControlMessage.Welcome(edge.profile().get())));
        } else {
            refuse("the edge speaks version " + ControlMessage.VERSION
                    + " of the tunnel protocol and the node does not; install the same release on both");
        }
    }

    private void decide(CompletionStage<Optional<String>> refusal, Runnable accept) {
        refusal.whenCompleteAsync(
                (cause, failure) -> {
                    if (failure != null) {
                        refuse("the edge cannot read or write its data directory; see its log");
                    } else if (channel.isActive()) {
                        cause.ifPresentOrElse(this::refuse, accept);
                    }
                },
                channel.eventLoop());
    }

    private void welcome(ControlMessage.Hello hello, String fingerprint) {
        node = edge.nodes().connect(hello, fingerprint, channel, peer);
        if (node == null) {
            refuse("too many nodes are connected");
            return;
        }
        authenticated.run();
        FairReader.shareOf(channel).chargeTo(() -> Principal.SERVER);
        codec.allow(ControlCodec.MAX_NODE_FRAME_BYTES);
        channel.writeAndFlush(new ControlMessage.Welcome(edge.profile().get()));
    }

    private void handle(NodeTunnel sender, ControlMessage message) {
        switch (message) {
            case ControlMessage.Heartbeat heartbeat -> {
                edge.nodes().heartbeat(sender, heartbeat.accepting());
                reply(new ControlMessage.HeartbeatReply(
                        heartbeat.stamp(),
                        System.currentTimeMillis(),
                        edge.relay().isRunning(),
                        edge.nodes().isForeign(sender)));
                checkLogins(sender);
            }
            case ControlMessage.CorrectLogins corrections
            when !edge.nodes().isForeign(sender) -> edge.relay().revokedLogins().correct(corrections.revoked());
            case ControlMessage.Configure configure -> edge.nodes().configure(sender, configure.policy());
            case ControlMessage.Decline decline -> edge.nodes().retryElsewhere(sender, decline.ticket());
            case ControlMessage.Connect request -> edge.outbound().connect(sender, request);
            case ControlMessage.StatusRequest request ->
                reply(new ControlMessage.Status(edge.report().apply(request)));
            case ControlMessage.Revoke _
            when !edge.nodes().isForeign(sender) -> edge.nodes().revoke("this edge was removed from its cluster");
            case ControlMessage.CorrectLogins _, ControlMessage.Revoke _ -> {
                // A node of another cluster may not send these.
            }
            case ControlMessage.Enroll _,
                    ControlMessage.Hello _,
                    ControlMessage.Welcome _,
                    ControlMessage.Refused _,
                    ControlMessage.HeartbeatReply _,
                    ControlMessage.CheckLogins _,
                    ControlMessage.Open _,
                    ControlMessage.Connected _,
                    ControlMessage.Status _ -> {
                // These belong to the greeting, or only an edge sends them.
            }
        }
    }

    /** Asks only a member that accepts clients, because the replicated state of another node may be out of date. */
    private void checkLogins(NodeTunnel member) {
        if (member.isAccepting() && !edge.nodes().isForeign(member)) {
            Map<String, Boolean> logins = edge.relay().revokedLogins().nextCheck();
            if (!logins.isEmpty()) {
                reply(new ControlMessage.CheckLogins(logins));
            }
        }
    }

    private void reply(ControlMessage message) {
        if (channel.isWritable()) {
            channel.writeAndFlush(message, channel.voidPromise());
        }
    }

    private void refuse(String cause) {
        edge.journal().tunnelRefused(cause, peer);
        sendAndClose(new ControlMessage.Refused(cause));
    }

    private void sendAndClose(ControlMessage last) {
        channel.writeAndFlush(last);
        channel.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (node != null) {
            edge.nodes().disconnected(node, channel);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof ControlCodec.MissingFieldsException && channel.isActive()) {
            refuse("the node runs a release that the edge no longer supports; upgrade the nodes");
        } else if (cause instanceof DecoderException && channel.isActive()) {
            edge.journal()
                    .tunnelRefused(
                            cause.getCause() instanceof SSLException
                                    ? "the TLS handshake failed"
                                    : "it sent an invalid message",
                            peer);
        }
        failed(context, cause);
    }

    static void failed(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException || cause instanceof DecoderException)) {
            log.error("closing a connection of the tunnel port: internal error", cause);
        }
        context.close();
    }
}
