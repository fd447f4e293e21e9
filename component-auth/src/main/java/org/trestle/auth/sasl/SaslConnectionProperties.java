package org.trestle.auth.sasl;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ChannelBindings;

/**
 * The properties of the connection on which a SASL exchange runs.
 *
 * @param secured whether TLS protects it
 * @param plainAllowed whether PLAIN is allowed without TLS (on loopback, if configured)
 * @param bindings its channel bindings; {@link ChannelBindings#NONE} without TLS
 * @param certificates the peer's certificate chain, or empty; TLS has proved only that the peer has the key of the
 *     first certificate
 * @param peer the peer's address, or null if it is not connected over a network
 * @param token the token from the peer's URL, or empty
 * @param edge the name of the edge that has reported the peer's address, or null if there is none
 */
public record SaslConnectionProperties(
        boolean secured,
        boolean plainAllowed,
        ChannelBindings bindings,
        List<X509Certificate> certificates,
        @Nullable InetAddress peer,
        String token,
        @Nullable String edge) {

    /** Creates the properties of a connection that passes no edge proxy, and whose URL contains no authentication token. */
    public SaslConnectionProperties(
            boolean secured,
            boolean plainAllowed,
            ChannelBindings bindings,
            List<X509Certificate> certificates,
            @Nullable InetAddress peer) {
        this(secured, plainAllowed, bindings, certificates, peer, "", null);
    }

    public SaslConnectionProperties {
        certificates = List.copyOf(certificates);
    }
}
