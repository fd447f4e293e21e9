package org.trestle.bridge.janus;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.bridge.http.PlainHttpEndpoint;

/**
 * Answers Janus's requests for TURN credentials on a loopback port. Each request must contain the random ID of a peer
 * connection. Other local processes do not know these IDs, so they cannot obtain credentials.
 */
final class TurnRestEndpoint {
    private TurnRestEndpoint() {}

    /** Listens until the event loop stops, and returns the URL. Must not be called on the event loop. */
    static String listen(EventLoop loop, JanusTurnCredentials credentials) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new PlainHttpEndpoint(url -> respond(url, credentials)))
                .bind("127.0.0.1", 0)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on 127.0.0.1: " + bound.cause().getMessage());
        }
        return "http://127.0.0.1:" + ((InetSocketAddress) bound.channel().localAddress()).getPort() + "/";
    }

    private static PlainHttpEndpoint.Response respond(QueryStringDecoder url, JanusTurnCredentials credentials) {
        List<String> names = url.parameters().get("username");
        String answer = names == null ? null : credentials.answer(names.get(0));
        return answer == null
                ? new PlainHttpEndpoint.Response(HttpResponseStatus.NOT_FOUND, PlainHttpEndpoint.JSON, "{}")
                : new PlainHttpEndpoint.Response(HttpResponseStatus.OK, PlainHttpEndpoint.JSON, answer);
    }
}
