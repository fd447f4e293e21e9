package org.trestle.xmpp.stream.transport.tcp;

import io.netty.handler.ssl.SslHandler;
import org.jspecify.annotations.Nullable;

/** Creates the TLS handler for a connection. */
public interface TlsHandlerFactory {

    /**
     * Returns the handler for one handshake.
     *
     * @param domain the domain whose certificate to present if the client sends no SNI name, or null
     */
    SslHandler handler(@Nullable String domain);
}
