package org.trestle.cluster.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.transport.PeerException.Kind;

/** Sends single requests to a member on behalf of a joining node. Thread-safe. */
public final class JoinClient implements AutoCloseable {
    private final EventLoopGroup group;
    private final Timers timers;
    private final TransportLimits limits;
    private final AddressLookup lookup = new AddressLookup();

    /** Creates a client that connects on {@code group}. The caller keeps ownership of the group. */
    public JoinClient(EventLoopGroup group, Timers timers, TransportLimits limits) {
        this.group = group;
        this.timers = timers;
        this.limits = limits;
    }

    /**
     * Connects, verifies the server against {@code trust}, sends the request, and completes with the response. Fails
     * with a {@link PeerException}: refused; unreachable, which includes an untrusted server or one that accepts no
     * joining nodes; timed out after the request was sent; or failed remotely, with the server's message.
     *
     * @param body builds the request from the channel binding, which is the SHA-256 of the server's certificate
     */
    public CompletionStage<byte[]> request(
            NodeAddress to,
            JoinTlsAuthentication trust,
            String subject,
            Function<byte[], byte[]> body,
            Duration timeout) {
        EventLoop loop = group.next();
        SSLEngine engine = PeerTls.engine(trust.context(timers::now), true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(trust.serverName())));
        engine.setSSLParameters(parameters);
        OutboundJoinRequest call = new OutboundJoinRequest(to, FrameWireFormat.subject(subject), body, limits);
        Timers.Timer deadline = timers.after(timeout, () -> loop.execute(call::onTimeout));
        lookup.lookup(to.host())
                .whenComplete((address, unknown) -> loop.execute(() -> {
                    if (unknown == null) {
                        connect(loop, address, to.port(), engine, call);
                    } else {
                        call.end(Kind.UNREACHABLE, "cannot resolve this host name");
                    }
                }));
        CompletableFuture<byte[]> answer = call.answer();
        answer.whenComplete((result, failure) -> deadline.cancel());
        return answer;
    }

    private void connect(EventLoop loop, InetAddress address, int port, SSLEngine engine, OutboundJoinRequest call) {
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(PeerLinkDependencies.socketType(group))
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                        limits.handshakeTime().toMillis())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SslHandler ssl = new SslHandler(engine);
                        ssl.setHandshakeTimeoutMillis(limits.handshakeTime().toMillis());
                        ssl.setCloseNotifyFlushTimeoutMillis(0);
                        channel.pipeline().addLast(ssl, call.decoder(), call);
                    }
                })
                .connect(new InetSocketAddress(address, port));
        connecting.addListener(done -> {
            Throwable cause = done.cause();
            if (cause != null) {
                boolean refused = ConnectionRefusalDetector.is(cause);
                call.end(
                        refused ? Kind.REFUSED : Kind.UNREACHABLE,
                        refused ? "connection refused" : "cannot connect: " + FailureCauses.describe(cause));
            }
        });
    }

    @Override
    public void close() {
        lookup.close();
    }
}
