package org.trestle.edge.forward;

import io.netty.buffer.ByteBuf;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.port.ClientHello;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.net.TurnTls;

/**
 * The destination of a client connection, which the edge derives from the connection's first bytes.
 *
 * <p>On the shared port, the relay gets STUN, and TLS with the ALPN protocol {@code stun.turn}, with the relay's server
 * name, or with neither a name nor ALPN. A node gets XMPP, HTTP, and other TLS for a published name or without a name.
 *
 * @param serverName the SNI name (RFC 6066 3) if the connection is refused because of that name; otherwise empty
 */
record ClientForwardingTarget(Destination destination, String serverName) {
    private static final ClientForwardingTarget NODE = new ClientForwardingTarget(Destination.NODE, "");
    private static final ClientForwardingTarget RELAY = new ClientForwardingTarget(Destination.RELAY, "");
    private static final ClientForwardingTarget UNKNOWN = new ClientForwardingTarget(Destination.UNKNOWN_PROTOCOL, "");
    private static final String ALPN_XMPP = "xmpp-client";
    private static final int BYTE_ORDER_MARK = 0xef;
    private static final int SOCKS_VERSION = 5;

    enum Destination {
        NODE,
        RELAY,
        UNPUBLISHED_NAME,
        UNKNOWN_PROTOCOL
    }

    /**
     * Selects the destination of a client connection from its first bytes, without consuming them. Returns null if more
     * bytes are needed to decide.
     */
    static @Nullable ClientForwardingTarget of(
            PublicPort port, ByteBuf bytes, Set<String> published, AdvertisedEdgeConfig profile) {
        if (!bytes.isReadable()) {
            return null;
        }
        int first = bytes.getUnsignedByte(bytes.readerIndex());
        boolean tls = first == ClientHello.HANDSHAKE;
        boolean xmpp = "< \t\r\n".indexOf(first) >= 0 || first == BYTE_ORDER_MARK;
        boolean http = first >= 'A' && first <= 'Z';
        if (port != PublicPort.HTTPS) {
            return (port == PublicPort.HTTP ? http : tls || xmpp) ? NODE : UNKNOWN;
        }
        if (tls) {
            ClientHello hello = ClientHello.read(bytes);
            return hello == null ? null : of(hello, published, profile);
        }
        if (xmpp || http || first == SOCKS_VERSION) {
            return NODE;
        }
        Boolean turn = RelayServer.beginsLikeTurn(bytes);
        if (turn == null) {
            return null;
        }
        return turn ? RELAY : UNKNOWN;
    }

    /**
     * Selects the destination of a TLS connection from its ALPN protocols and its SNI name. A connection goes to the
     * TURN relay if it offers a TURN or STUN protocol. Browsers send no ALPN protocol for TURN, so the relay's host
     * name in SNI selects the relay too.
     */
    private static ClientForwardingTarget of(ClientHello hello, Set<String> published, AdvertisedEdgeConfig profile) {
        List<String> protocols = hello.protocols();
        if (protocols.contains(TurnTls.ALPN_TURN) || protocols.contains(TurnTls.ALPN_STUN)) {
            return RELAY;
        }
        if (protocols.contains(ALPN_XMPP)) {
            return NODE; // For XMPP, SNI names an XMPP domain. The node validates it, not the edge.
        }
        String name = hello.serverName() == null
                ? ""
                : hello.serverName().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        if (name.isEmpty() || NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name)) {
            return !protocols.isEmpty() || published.contains(profile.publicHost()) ? NODE : RELAY;
        }
        boolean turnName = name.equalsIgnoreCase(profile.turnName());
        if (published.contains(name)) {
            return turnName && protocols.isEmpty() ? RELAY : NODE;
        }
        return turnName ? RELAY : new ClientForwardingTarget(Destination.UNPUBLISHED_NAME, name);
    }
}
