package org.trestle.xmpp.stream.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.trestle.net.TlsRefusal;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;

/**
 * Refuses new clients directly on the listening channel while the queue of login handshakes is full. A refused
 * connection never gets a pipeline or an event loop, which keeps a refusal far cheaper than a login. This needs a
 * native netty transport; without one, the client is refused later, when its stream starts.
 */
final class OverloadRefusalHandler extends ChannelInboundHandlerAdapter {
    /**
     * A complete XMPP stream that contains only the overload error (RFC 6120 4.9.1.2). Its stream ID can be a constant,
     * because no authentication uses it.
     */
    private static final byte[] STREAM = (StreamLevelXmlBuilder.open(ServerHeader.toClient("overloaded", null, null))
                    + StreamLevelXmlBuilder.error(StreamError.OVERLOADED)
                    + StreamLevelXmlBuilder.END)
            .getBytes(StandardCharsets.UTF_8);

    private static final int MAX_FIRST_BYTES = 4096;

    private final ConcurrentHandshakeLimiter gate;
    private final ProxyProtocol proxies;
    private final ByteBuffer input = ByteBuffer.allocateDirect(MAX_FIRST_BYTES);
    private final ByteBuffer stream = ByteBuffer.allocateDirect(STREAM.length).put(STREAM);

    /**
     * The number of connections that were not refused in the current batch of accepted connections;
     * {@link #passedBefore} is the number for the previous batch. They may not have joined the queue of login
     * handshakes yet, so they are added to its length in the overload check. Otherwise a whole batch would be admitted
     * when the queue has only one free slot.
     */
    private int passed;

    private int passedBefore;

    OverloadRefusalHandler(ConcurrentHandshakeLimiter gate, ProxyProtocol proxies) {
        this.proxies = proxies;
        this.gate = gate;
    }

    /**
     * Returns a complete XMPP stream with the overload error, for refusing a connection that already has a pipeline.
     */
    static ByteBuf stream() {
        return Unpooled.wrappedBuffer(STREAM);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        if (!(accepted instanceof UnixChannel client
                && isOverLimit(ConnectionPeer.of(client))
                && refuse(client, client.fd()))) {
            passed++;
            context.fireChannelRead(accepted);
        }
    }

    /**
     * Returns whether the connection must be refused now. A connection from a load balancer is never refused here,
     * because the address of its client is not known yet; its stream makes the decision later.
     */
    private boolean isOverLimit(ConnectionPeer peer) {
        return !proxies.isProxy(peer) && gate.refuses(peer, false, passed + passedBefore);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        passedBefore = passed;
        passed = 0;
        context.fireChannelReadComplete();
    }

    /** Returns false if the client has sent nothing yet, so that its protocol is unknown. Its stream then decides. */
    private boolean refuse(Channel client, FileDescriptor socket) {
        try {
            // Read the client's first bytes. They show whether it speaks TLS, and closing a socket with unread input
            // would reset the connection before the client has seen the error.
            if (socket.read(input, 0, MAX_FIRST_BYTES) == 0) {
                return false;
            }
            if (input.get(0) == TlsRefusal.HANDSHAKE_RECORD) {
                client.config().setOption(ChannelOption.SO_LINGER, 0);
            } else {
                socket.write(stream, 0, stream.capacity());
            }
        } catch (IOException failure) {
            // The client has already left.
        }
        client.unsafe().closeForcibly();
        return true;
    }
}
