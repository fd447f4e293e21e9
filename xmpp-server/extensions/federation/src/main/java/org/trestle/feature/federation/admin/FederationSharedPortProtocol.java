package org.trestle.feature.federation.admin;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.Federation;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.net.port.SharedPortProtocol;

/**
 * Serves the server-to-server connections that an edge proxy forwards to this node.
 *
 * @param federation supplies this node's federation service, or null while XMPP is not running
 */
public record FederationSharedPortProtocol(FederationTls contexts, Supplier<@Nullable Federation> federation)
        implements SharedPortProtocol {
    @Override
    public String name() {
        return "federation";
    }

    @Override
    public String unavailableTag() {
        return "no-federation";
    }

    @Override
    public List<String> protocols() {
        return List.of(FederationTls.ALPN);
    }

    @Override
    public SslContext tls() {
        return contexts.serverContext();
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return true;
    }

    /** Recognizes a stream header, which may follow white space (RFC 6120 4.2). */
    @Override
    public Boolean recognizes(ByteBuf bytes) {
        return "< \t\r\n".indexOf(bytes.getUnsignedByte(bytes.readerIndex())) >= 0;
    }

    @Override
    public @Nullable CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        Federation running = federation.get();
        return running == null || !running.isEnabled() ? null : running.adopt(channel, caller.peer());
    }
}
