package org.trestle.admin.web.pages;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;

/** A static file with its response headers. It is compressed once, when it is loaded. */
final class PageFile {
    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "json", "application/json",
            "svg", "image/svg+xml");

    private static final String CONNECT = "connect-src 'self'";

    /** The Content Security Policy, which allows only files from this origin and no inline scripts or styles. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
            + CONNECT + "; media-src 'self' blob:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private static final Pattern NO_GZIP = Pattern.compile("\\bgzip\\s*;\\s*q=0(\\.0*)?\\s*(,|$)");
    private static final int ETAG_BYTES = 12;

    private final String type;
    private final byte[] plain;
    private final byte[] compressed;
    private final String tag;

    /** @throws IllegalArgumentException if the file extension has no known media type */
    PageFile(String name, byte[] content) {
        String known = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
        if (known == null) {
            throw new IllegalArgumentException("unknown media type for the file " + name);
        }
        this.type = known;
        this.plain = content;
        this.compressed = gzip(content);
        // The ETag is weak (RFC 9110 8.8.1) because it covers both the plain and the compressed representation.
        this.tag =
                "W/\"" + HexFormat.of().formatHex(Arrays.copyOf(Digests.sha256().digest(content), ETAG_BYTES)) + "\"";
    }

    HttpRouteResponse answer(HttpRequest request) {
        String known = request.header(HttpHeaderNames.IF_NONE_MATCH);
        if (known != null && (known.trim().equals("*") || known.contains(tag.substring(2)))) {
            return withCacheHeaders(HttpRouteResponse.empty(HttpResponseStatus.NOT_MODIFIED));
        }
        return fullResponse(request, POLICY);
    }

    /**
     * Serves a page whose Content Security Policy also allows connections to other nodes. The response is never 304,
     * because the list of nodes in that header may have changed.
     *
     * @param others additional {@code connect-src} sources, such as {@code wss://xmpp2.example.com:8443}
     */
    HttpRouteResponse answer(HttpRequest request, List<String> others) {
        return fullResponse(
                request,
                POLICY.replace(
                        CONNECT,
                        CONNECT
                                + String.join(
                                        "",
                                        others.stream().map(each -> " " + each).toList())));
    }

    private HttpRouteResponse fullResponse(HttpRequest request, String policy) {
        boolean packed = acceptsGzip(request.header(HttpHeaderNames.ACCEPT_ENCODING));
        HttpRouteResponse answer = withCacheHeaders(
                        HttpRouteResponse.of(HttpResponseStatus.OK, type, packed ? compressed : plain))
                .with("content-security-policy", policy)
                .with("referrer-policy", "no-referrer")
                .with("cross-origin-opener-policy", "same-origin");
        return packed ? answer.with(HttpHeaderNames.CONTENT_ENCODING, "gzip") : answer;
    }

    /** Makes browsers revalidate on every use, so that they never mix old and new files after an upgrade. */
    private HttpRouteResponse withCacheHeaders(HttpRouteResponse answer) {
        return answer.with(HttpHeaderNames.ETAG, tag)
                .with(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                .with(HttpHeaderNames.VARY, "accept-encoding");
    }

    private static boolean acceptsGzip(@Nullable String accepted) {
        return accepted != null
                && accepted.contains("gzip")
                && !NO_GZIP.matcher(accepted).find();
    }

    private static byte[] gzip(byte[] content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream packed = new GZIPOutputStream(bytes)) {
            packed.write(content);
        } catch (IOException inMemory) {
            throw new UncheckedIOException(inMemory);
        }
        return bytes.toByteArray();
    }
}
