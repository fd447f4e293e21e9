package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslConnectionProperties;

/** The TLS state of the connection that carries a stream. */
public interface TransportSecurity {

    /** Whether TLS protects the connection. Thread-safe. */
    boolean isSecured();

    /** Returns the domain for which TLS was negotiated, or null if the client named none. */
    @Nullable
    String serverName();

    /** Returns the properties of the connection that SASL depends on. */
    SaslConnectionProperties sasl(boolean plainAllowed);

    /** Whether STARTTLS is possible (RFC 6120 5). */
    boolean canStartTls();

    /**
     * Sends {@code <proceed/>} and starts TLS. Does nothing and returns false if further input has followed
     * {@code <starttls/>}.
     */
    boolean startTls(@Nullable String domain);

    /** Returns the query parameters of the URL that the client requested. Only the web transports have any. */
    default ConferenceUrlParameters query() {
        return ConferenceUrlParameters.NONE;
    }
}
