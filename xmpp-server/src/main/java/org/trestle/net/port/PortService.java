package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Somebody who takes connections of a shared port, and knows them by how they begin. Called on their loops; must not block. */
public interface PortService {

    /**
     * Who comes.
     *
     * @param encrypted whether TLS has been taken off
     * @param client the address that counts as the client's
     * @param server the address that the client came to
     * @param balancer what a PROXY header says about the connection
     */
    record Caller(boolean encrypted, InetSocketAddress client, InetSocketAddress server, Balancer balancer) {}

    /** Whether a TCP load balancer relays the connection. If so, the bytes come from the client and not from the socket's peer. */
    enum Balancer {
        NONE,
        PASSES_BYTES,
        TERMINATES_TLS
    }

    /** The word under which connections are counted that it has taken. */
    String name();

    /** The word for those that came while it did not run. */
    String missing();

    /** Its application protocols in TLS (RFC 7301 3.1). */
    List<String> protocols();

    /** Whether a client that offers a protocol of another service, too, wants that one: some offer HTTP to look like browsers. */
    default boolean yields() {
        return false;
    }

    /** Returns whether the service has its own limits for buffers, which replace those of the port. */
    default boolean limitsItsBuffers() {
        return false;
    }

    /** How it speaks TLS. Asked anew for each connection, so that a new certificate counts from the next one on. */
    SslContext tls();

    /**
     * Whether a client that offers no application protocol wants this one, because its certificate alone is right.
     *
     * @param serverName what the client asks for (RFC 6066 3); null when it does not say
     * @param address that it has come to
     */
    boolean isMeant(@Nullable String serverName, String address);

    /** Whether its connections begin with these bytes, after TLS or without it; null when more are needed to tell. */
    @Nullable
    Boolean begins(ByteBuf bytes);

    /**
     * Puts what serves the client at the end of the pipeline, or closes the connection when a limit is reached. Nothing is read
     * meanwhile, so it may move the connection to another loop.
     *
     * @return completes when it is there; null when the service does not run
     */
    @Nullable
    CompletionStage<Void> take(Channel channel, Caller caller);
}
