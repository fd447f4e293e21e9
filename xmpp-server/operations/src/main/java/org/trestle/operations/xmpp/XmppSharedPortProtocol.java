package org.trestle.operations.xmpp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/**
 * Serves XMPP clients on the port that XMPP shares with HTTPS and TURN.
 *
 * @param context supplies the TLS context of the client port
 * @param adopter hands a connection over to the XMPP server; see {@link XmppService#adopt}
 */
public record XmppSharedPortProtocol(Supplier<SslContext> context, BiPredicate<Channel, ConnectionPeer> adopter)
        implements SharedPortProtocol {
    private static final int BYTE_ORDER_MARK = 0xef;

    @Override
    public String name() {
        return "xmpp";
    }

    @Override
    public String unavailableTag() {
        return "no-xmpp";
    }

    @Override
    public List<String> protocols() {
        return List.of(XmppTls.ALPN_CLIENT);
    }

    @Override
    public SslContext tls() {
        return context.get();
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return false;
    }

    /** Recognizes a stream header, which may follow white space (RFC 6120 4.2) or a byte order mark. */
    @Override
    public Boolean recognizes(ByteBuf bytes) {
        int first = bytes.getUnsignedByte(bytes.readerIndex());
        return "< \t\r\n".indexOf(first) >= 0 || first == BYTE_ORDER_MARK;
    }

    @Override
    public @Nullable CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        return adopter.test(channel, caller.peer()) ? CompletableFuture.completedFuture(null) : null;
    }
}
