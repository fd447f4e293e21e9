package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.ConnectionPeer;

/**
 * A service on a shared port, which recognizes its connections by their first bytes. It is called on their event loops
 * and must not block.
 */
public interface SharedPortProtocol {

    /**
     * The properties of an incoming connection.
     *
     * @param encrypted whether the port has terminated TLS
     */
    record Caller(boolean encrypted, ConnectionPeer peer) {}

    /** Returns the metric tag for the connections that this service takes over. */
    String name();

    /** Returns the metric tag for the connections that arrive while this service is not running. */
    String unavailableTag();

    /** Returns the service's ALPN protocols (RFC 7301 3.1). */
    List<String> protocols();

    /**
     * Returns whether this service has the lower priority when a client offers the ALPN protocols of two services. This
     * is needed because some clients of other protocols also offer HTTP, in order to resemble browsers.
     */
    default boolean yields() {
        return false;
    }

    /** Returns whether the service has its own limits for buffers, which replace those of the port. */
    default boolean limitsItsBuffers() {
        return false;
    }

    /**
     * Returns the TLS context. It is called for each connection, so that a new certificate takes effect immediately.
     */
    SslContext tls();

    /**
     * Returns whether this service should receive a client that offers no ALPN protocol. That is the case if only this
     * service's certificate covers the host that the client asked for.
     *
     * @param serverName the SNI name (RFC 6066 3), or null
     * @param address the address that the client connected to
     */
    boolean matchesWithoutAlpn(@Nullable String serverName, String address);

    /**
     * Whether these first plaintext or decrypted bytes belong to this service's protocol. Returns null if more bytes
     * are needed.
     */
    @Nullable
    Boolean recognizes(ByteBuf bytes);

    /**
     * Appends the service's handlers to the pipeline, or closes the connection if a limit is reached. Reading is
     * suspended meanwhile, so the service may move the connection to another event loop.
     *
     * @return a stage that completes when the handlers are installed, or null if the service is not running
     */
    @Nullable
    CompletionStage<Void> takeOver(Channel channel, Caller caller);
}
