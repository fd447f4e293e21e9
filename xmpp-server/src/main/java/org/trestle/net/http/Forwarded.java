package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ReportedAddress;

/**
 * The client of a request. Forwarding headers count only if a trusted proxy wrote the request.
 *
 * @param client the client's address
 * @param secure whether the client itself uses HTTPS
 * @param mayServe whether the request may be served instead of being redirected to HTTPS
 */
record Forwarded(InetSocketAddress client, boolean secure, boolean mayServe) {
    /** An address with a port, which some proxies append. */
    private static final Pattern WITH_PORT = Pattern.compile("([0-9.]+|\\[[^]]+]):\\d+");

    static Forwarded of(HttpHeaders headers, HttpPeer visitor) {
        if (!visitor.trusted()) {
            return new Forwarded(visitor.peer(), visitor.encrypted(), visitor.encrypted());
        }
        String protocol = last(headers, "x-forwarded-proto");
        boolean secure = protocol == null
                ? visitor.encrypted()
                : protocol.equalsIgnoreCase("https") || protocol.equalsIgnoreCase("wss");
        return new Forwarded(client(headers, visitor.peer()), secure, secure || protocol == null);
    }

    private static InetSocketAddress client(HttpHeaders headers, InetSocketAddress proxy) {
        String reported = last(headers, "x-forwarded-for");
        if (reported == null) {
            // These headers are not interpreted, but they show that the request does not originate on this host.
            boolean forwarded = headers.contains("forwarded") || headers.contains("x-real-ip");
            return forwarded && proxy.getAddress().isLoopbackAddress() ? ReportedAddress.UNKNOWN : proxy;
        }
        Matcher withPort = WITH_PORT.matcher(reported);
        InetAddress address =
                NetUtil.createInetAddressFromIpAddressString(withPort.matches() ? withPort.group(1) : reported);
        return address == null ? ReportedAddress.UNKNOWN : ReportedAddress.of(new InetSocketAddress(address, 0), proxy);
    }

    /** Returns the last value, which the nearest proxy wrote. The client may have written the earlier ones. */
    private static @Nullable String last(HttpHeaders headers, String name) {
        List<String> lines = headers.getAll(name);
        if (lines.isEmpty()) {
            return null;
        }
        String line = lines.get(lines.size() - 1);
        return line.substring(line.lastIndexOf(',') + 1).trim();
    }
}
