package org.trestle.net.outbound;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.OutboundGate;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.outbound.OutboundHttpClient.Request;
import org.trestle.net.outbound.OutboundHttpClient.Response;

/** One request on a connection of its own. After the names have been resolved, it runs on its event loop. */
final class OutboundHttpExchange {
    private static final int MAX_HEADER_BYTES = 64 << 10;
    private static final String CODEC = "codec";

    /**
     * Where to connect.
     *
     * @param peer the server or its proxy, for messages
     * @param tls null for plain HTTP
     */
    private record Route(
            HttpTarget target,
            boolean proxied,
            String peer,
            List<InetSocketAddress> addresses,
            @Nullable SSLEngine tls) {}

    private final OutboundHttpClient client;
    private final Request request;
    private final EventLoop loop;
    private final CompletableFuture<Response> result = new CompletableFuture<>();

    OutboundHttpExchange(OutboundHttpClient client, Request request, EventLoop loop) {
        this.client = client;
        this.request = request;
        this.loop = loop;
    }

    CompletableFuture<Response> start(Executor blocking) {
        Future<?> deadline = loop.schedule(
                () -> fail(
                        "the server did not respond within " + client.timeout().toSeconds() + " s"),
                client.timeout().toMillis(),
                TimeUnit.MILLISECONDS);
        result.whenComplete((response, failure) -> deadline.cancel(false));
        try {
            blocking.execute(() -> {
                try {
                    if (!result.isDone()) {
                        Route route = resolve();
                        loop.execute(() -> connect(route, 0));
                    }
                } catch (IOException unusable) {
                    result.completeExceptionally(unusable);
                }
            });
        } catch (RejectedExecutionException full) {
            fail("too many requests of this node are waiting for DNS");
        }
        return result;
    }

    private Route resolve() throws IOException {
        OutboundGate.requireOpen();
        HttpTarget target = HttpTarget.of(request.url());
        if (target == null) {
            throw new IOException("the URL is not an HTTP or HTTPS URL with a host");
        }
        SSLEngine tls = null;
        if (target.secure()) {
            tls = client.trust().context().createSSLEngine(target.host(), target.port());
            tls.setUseClientMode(true);
            SSLParameters parameters = tls.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            tls.setSSLParameters(parameters);
        }
        InetSocketAddress proxy = proxy();
        String host = proxy == null ? target.host() : proxy.getHostString();
        int port = proxy == null ? target.port() : proxy.getPort();
        try {
            return new Route(
                    target,
                    proxy != null,
                    proxy == null ? target.authority() : "the proxy " + host + ":" + port,
                    Arrays.stream(InetAddress.getAllByName(host))
                            .map(each -> new InetSocketAddress(each, port))
                            .toList(),
                    tls);
        } catch (UnknownHostException unknown) {
            throw new IOException("the host name " + host + " cannot be resolved", unknown);
        }
    }

    private @Nullable InetSocketAddress proxy() {
        ProxySelector selector = client.proxies().get();
        Proxy proxy = selector == null
                ? Proxy.NO_PROXY
                : selector.select(request.url()).get(0);
        return proxy.type() == Proxy.Type.HTTP ? (InetSocketAddress) proxy.address() : null;
    }

    /** Tries the addresses in turn. One that is silent leaves time for the next. */
    private void connect(Route route, int index) {
        boolean last = index == route.addresses().size() - 1;
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        last ? 0 : (int) client.timeout().dividedBy(3).toMillis())
                .handler(new ResponseReader(route))
                .connect(route.addresses().get(index));
        result.whenComplete((response, failure) -> connecting.channel().close());
        connecting.addListener(done -> {
            if (!done.isSuccess() && last) {
                fail("cannot connect to " + route.peer() + ", which does not accept connections");
            } else if (!done.isSuccess() && !result.isDone()) {
                connect(route, index + 1);
            }
        });
    }

    private void fail(String reason) {
        result.completeExceptionally(new IOException(reason));
    }

    /** Opens the tunnel through a proxy if one is needed, sends the request, and collects the response. */
    private final class ResponseReader extends SimpleChannelInboundHandler<HttpObject> {
        private final Route route;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final Map<String, String> headers = new HashMap<>();
        private boolean awaitsTunnel;
        private int status;

        ResponseReader(Route route) {
            this.route = route;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            awaitsTunnel = route.proxied() && route.tls() != null;
            if (awaitsTunnel) {
                String server = route.target().hostAndPort();
                FullHttpRequest connect = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.CONNECT, server);
                connect.headers().set(HttpHeaderNames.HOST, server);
                write(context.channel(), null, connect);
            } else {
                sendRequest(context.channel());
            }
        }

        private void sendRequest(Channel channel) {
            HttpTarget target = route.target();
            String origin = route.proxied() && !target.secure() ? "http://" + target.authority() : "";
            FullHttpRequest message = new DefaultFullHttpRequest(
                    HttpVersion.HTTP_1_1,
                    HttpMethod.valueOf(request.method()),
                    origin + target.pathAndQuery(),
                    Unpooled.wrappedBuffer(request.body()));
            message.headers()
                    .set("Host", target.authority())
                    .set("User-Agent", "Trestle")
                    .set("Connection", HttpHeaderValues.CLOSE);
            if (!request.method().equals("GET")) {
                message.headers().set("Content-Length", request.body().remaining());
            }
            try {
                request.headers().forEach(message.headers()::set);
            } catch (IllegalArgumentException invalid) {
                // The exception's message may quote a token.
                message.release();
                fail("a header of the request has a character that HTTP does not allow");
                return;
            }
            write(channel, route.tls(), message);
        }

        private void write(Channel channel, @Nullable SSLEngine tls, FullHttpRequest message) {
            if (channel.pipeline().get(CODEC) != null) {
                channel.pipeline().remove(CODEC);
            }
            channel.pipeline()
                    .addFirst(
                            CODEC,
                            new HttpClientCodec(
                                    new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES), false, false));
            if (tls != null) {
                SslHandler handler = new SslHandler(tls);
                handler.setHandshakeTimeoutMillis(0);
                channel.pipeline().addFirst(handler);
            }
            channel.writeAndFlush(message).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (part.decoderResult().isFailure()) {
                fail("the answer of " + route.peer() + " is not valid HTTP");
                return;
            }
            if (part instanceof HttpResponse head) {
                status = head.status().code();
                headers.clear();
                head.headers()
                        .forEach(header -> headers.put(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
                if (awaitsTunnel && status / 100 != 2) {
                    fail(
                            route.peer() + " refused to connect to "
                                    + route.target().hostAndPort() + " with HTTP status " + status
                                    + "; allow that server at the proxy without a login, or list it in trestle.outbound.no-proxy");
                } else if (awaitsTunnel) {
                    // The codec cannot be replaced while it decodes.
                    loop.execute(() -> {
                        awaitsTunnel = false;
                        sendRequest(context.channel());
                    });
                } else if (status >= 200 && client.maxBodyBytes() == OutboundHttpClient.IGNORE_BODY) {
                    finish();
                }
            }
            if (part instanceof HttpContent content && !awaitsTunnel && status >= 200) {
                if (body.size() + content.content().readableBytes() > client.maxBodyBytes()) {
                    fail("the answer exceeds " + (client.maxBodyBytes() >> 10) + " KiB");
                    return;
                }
                body.writeBytes(ByteBufUtil.getBytes(content.content()));
                if (content instanceof LastHttpContent) {
                    finish();
                }
            }
        }

        private void finish() {
            result.complete(new Response(status, Map.copyOf(headers), ByteBuffer.wrap(body.toByteArray())));
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            fail(route.peer() + " closed the connection before its answer was complete");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            String reason = RemoteServerTrustManager.explanation(failure);
            for (Throwable cause = failure; cause != null && reason == null; cause = cause.getCause()) {
                // The message of such an exception may contain the bytes that have arrived.
                reason = cause instanceof SSLException
                        ? "TLS failed; check that this port serves HTTPS with TLS 1.2 or 1.3"
                        : null;
            }
            result.completeExceptionally(
                    new IOException(reason == null ? "the connection to " + route.peer() + " broke" : reason, failure));
        }
    }
}
