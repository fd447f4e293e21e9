package org.trestle.net.http;

import io.netty.util.NetUtil;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Who sent an HTTP request and to which URL. If the request came through a trusted proxy, the values are those from its
 * forwarding headers.
 *
 * @param secure whether the client itself uses HTTPS
 * @param mayServe whether the request may be served instead of being redirected to HTTPS
 * @param host the requested host and optional port, as in a URL
 */
record RequestOrigin(ConnectionPeer peer, boolean secure, boolean mayServe, String host) {
    /** A host name or address with an optional port. The value is copied into links and headers, so nothing else is allowed. */
    private static final Pattern HOST = Pattern.compile("([\\w.-]{1,253}|\\[[0-9a-fA-F:.]{2,45}])(?::(\\d{1,5}))?");

    static boolean isHost(String text) {
        Matcher host = HOST.matcher(text);
        return host.matches()
                && (host.group(2) == null || Integer.parseInt(host.group(2)) <= 0xffff)
                && (!text.startsWith("[") || NetUtil.isValidIpV6Address(host.group(1)));
    }
}
