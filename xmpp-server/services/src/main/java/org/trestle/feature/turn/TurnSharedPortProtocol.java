package org.trestle.feature.turn;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.net.TurnTls;

/**
 * Serves TURN clients on the port that TURN shares with XMPP and HTTPS.
 *
 * @param tls the same TLS context as on the relay's own ports
 * @param matchesCertificate tests whether a server name and an address match the relay's certificate and no XMPP certificate of
 *     the node
 * @param adopter hands a connection over to the relay; see {@link TurnService#adopt}
 */
public record TurnSharedPortProtocol(
        SslContext tls, BiPredicate<@Nullable String, String> matchesCertificate, ConnectionAdopter adopter)
        implements SharedPortProtocol {

    /** Moves a connection to an event loop of the relay. Returns null if the relay is not running. */
    @FunctionalInterface
    public interface ConnectionAdopter {
        @Nullable
        CompletionStage<Void> adopt(Channel channel, RelayServer.AdoptedConnection connection);
    }

    @Override
    public String name() {
        return "turn";
    }

    @Override
    public String unavailableTag() {
        return "no-relay";
    }

    @Override
    public List<String> protocols() {
        return List.of(TurnTls.ALPN_TURN, TurnTls.ALPN_STUN);
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return matchesCertificate.test(serverName, address);
    }

    /** Detects the STUN magic cookie (RFC 8489 section 5), with which every TURN client begins. */
    @Override
    public @Nullable Boolean recognizes(ByteBuf bytes) {
        return RelayServer.beginsLikeTurn(bytes);
    }

    @Override
    public @Nullable CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        return adopter.adopt(
                channel,
                new RelayServer.AdoptedConnection(
                        caller.encrypted(),
                        caller.peer().client(),
                        caller.peer().server()));
    }

    @Override
    public boolean limitsItsBuffers() {
        return true;
    }
}
