package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the headers with which proxies describe a request: {@code Forwarded} (RFC 7239), the {@code X-Forwarded-}
 * family and {@code X-Real-IP}. {@link TrustedProxyPolicy} decides whether to trust them.
 *
 * <p>Each proxy appends its entry to the list that it received. A client can therefore forge the first entries of a
 * list, but not the last one. The methods return lists in reverse order, with the nearest proxy's entry first.
 */
final class ForwardingHeaders {
    /** The names of the headers whose presence shows that a proxy has handled the request. */
    private static final List<String> NAMES = List.of(
            "forwarded",
            "x-forwarded-for",
            "x-forwarded-proto",
            "x-forwarded-scheme",
            "x-forwarded-ssl",
            "x-forwarded-host",
            "x-forwarded-port",
            "x-forwarded-server",
            "x-real-ip",
            "front-end-https",
            "via");

    /** An address with a port, which may be obfuscated (RFC 7239 6). */
    private static final Pattern WITH_PORT = Pattern.compile("([0-9.]+|\\[[^]]+]):[\\w.-]+");

    private static final Pattern QUOTED_PAIR = Pattern.compile("\\\\(.)");
    private static final int MAX_HOPS = 16;

    private final HttpHeaders headers;
    private final List<Map<String, String>> forwarded;

    ForwardingHeaders(HttpHeaders headers) {
        this.headers = headers;
        this.forwarded =
                list("forwarded").stream().map(ForwardingHeaders::parameters).toList();
    }

    static boolean anyIn(HttpHeaders headers) {
        return NAMES.stream().anyMatch(headers::contains);
    }

    /**
     * Returns the client addresses that this header lists, with the nearest proxy's entry first. The list is empty if
     * the header is absent.
     */
    List<String> clients(TrustedProxyPolicy.ClientHeader header) {
        return switch (header) {
            case X_FORWARDED_FOR -> list("x-forwarded-for");
            case X_REAL_IP -> list("x-real-ip");
            case FORWARDED ->
                forwarded.stream()
                        .map(hop -> hop.getOrDefault("for", "unknown"))
                        .toList();
            case AUTO -> throw new IllegalArgumentException("auto is not a header");
        };
    }

    /**
     * Returns whether the client used TLS, or null if no header says so.
     *
     * @param hop the number of proxies between this node and the one that the client connected to
     * @param standardFirst whether {@code Forwarded} takes precedence over the other headers
     */
    @Nullable
    Boolean secure(int hop, boolean standardFirst) {
        String scheme = value("proto", "x-forwarded-proto", hop, standardFirst);
        if (scheme == null) {
            scheme = at(list("x-forwarded-scheme"), hop);
        }
        if (scheme != null) {
            return scheme.equalsIgnoreCase("https") || scheme.equalsIgnoreCase("wss");
        }
        String flag = at(list(headers.contains("x-forwarded-ssl") ? "x-forwarded-ssl" : "front-end-https"), hop);
        return flag == null ? null : flag.equalsIgnoreCase("on");
    }

    /**
     * Returns the host that the client requested according to the forwarding headers, or null if they name none. The
     * value is not validated. For the parameters, see {@link #secure}.
     */
    @Nullable
    String host(int hop, boolean standardFirst) {
        return value("host", "x-forwarded-host", hop, standardFirst);
    }

    /** Returns the port to which the client connected, or 0 if it is not reported or invalid. */
    int port(int hop) {
        String text = at(list("x-forwarded-port"), hop);
        int port = text != null && text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
        return port <= 0xffff ? port : 0;
    }

    /**
     * Parses a client address from a forwarding header, without a DNS lookup. Returns null for {@code unknown}, an
     * obfuscated identifier (RFC 7239 6.3) or anything malformed.
     */
    static @Nullable InetSocketAddress address(String entry) {
        Matcher withPort = WITH_PORT.matcher(entry);
        InetAddress address =
                NetUtil.createInetAddressFromIpAddressString(withPort.matches() ? withPort.group(1) : entry);
        return address == null ? null : new InetSocketAddress(address, 0);
    }

    private @Nullable String value(String parameter, String header, int hop, boolean standardFirst) {
        String standard = forwarded.isEmpty()
                ? null
                : forwarded.get(Math.min(hop, forwarded.size() - 1)).get(parameter);
        String common = at(list(header), hop);
        return common == null || (standardFirst && standard != null) ? standard : common;
    }

    /**
     * Returns the entry of a forwarding header that the proxy at position {@code hop} wrote, where 0 is the nearest
     * proxy. Returns null if there are no entries. Many proxies replace a header instead of appending to it, so the
     * list may be too short; the last entry is returned in that case.
     */
    private static @Nullable String at(List<String> entries, int hop) {
        return entries.isEmpty() ? null : entries.get(Math.min(hop, entries.size() - 1));
    }

    private List<String> list(String name) {
        List<String> entries = splitFromEnd(String.join(",", headers.getAll(name)), ',');
        return entries.subList(0, Math.min(entries.size(), MAX_HOPS));
    }

    private static Map<String, String> parameters(String element) {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : splitFromEnd(element, ';')) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                parameters.putIfAbsent(
                        pair.substring(0, equals).trim().toLowerCase(Locale.ROOT),
                        unquote(pair.substring(equals + 1).trim()));
            }
        }
        return parameters;
    }

    private static String unquote(String value) {
        return value.length() >= 2 && value.startsWith("\"") && value.endsWith("\"")
                ? QUOTED_PAIR.matcher(value.substring(1, value.length() - 1)).replaceAll("$1")
                : value;
    }

    /**
     * Splits a header value at the separators that are outside quoted strings, and returns the non-empty parts in
     * reverse order. It scans from the end, so that an unbalanced quotation mark from the client cannot hide the entry
     * that the proxy has appended.
     */
    private static List<String> splitFromEnd(String text, char separator) {
        List<String> parts = new ArrayList<>();
        boolean quoted = false;
        int end = text.length();
        for (int at = end - 1; at >= -1; at--) {
            if (at < 0 || (text.charAt(at) == separator && !quoted)) {
                String part = text.substring(at + 1, end).trim();
                if (!part.isEmpty()) {
                    parts.add(part);
                }
                end = at;
            } else if (text.charAt(at) == '"' && !(quoted && at > 0 && text.charAt(at - 1) == '\\')) {
                quoted = !quoted;
            }
        }
        return parts;
    }
}
