package org.trestle.base.address;

import com.google.common.net.HostAndPort;

/**
 * The address of one of a node's ports. It is an attribute of the node, not its identity.
 *
 * @param host an IPv4 or IPv6 address (without brackets) or a host name, which is kept in its xn-- form
 * @param port 1 to 65535
 */
public record NodeAddress(String host, int port) {

    public NodeAddress {
        host = IdnConverter.host(host);
        if (host.isEmpty() || host.length() > 255 || host.indexOf('[') >= 0) {
            throw new IllegalArgumentException("not a host: \"" + host + "\"");
        }
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("a port is 1 to 65535, not " + port);
        }
    }

    /** Reads {@code host}, {@code host:port} or {@code [v6]:port}. */
    public static NodeAddress parse(String text, int defaultPort) {
        HostAndPort address;
        try {
            address = HostAndPort.fromString(text);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "expected HOST, HOST:PORT or [IPV6]:PORT, with a port from 1 to 65535", malformed);
        }
        if (text.endsWith(":") && !address.getHost().endsWith(":")) {
            throw new IllegalArgumentException("the port is missing after the colon in \"" + text + "\"");
        }
        return new NodeAddress(address.getHost(), address.getPortOrDefault(defaultPort));
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
