package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/** A document that never changes. It is compressed once, and has an ETag. Immutable. */
public final class ConstantResponse {
    private static final Pattern NO_GZIP = Pattern.compile("\\bgzip\\s*;\\s*q=0(\\.0*)?\\s*(,|$)");
    private static final int ETAG_BYTES = 12;

    private final String opaqueTag;
    private final HttpRouteResponse plain;
    private final HttpRouteResponse compressed;
    private final HttpRouteResponse notModified;

    public ConstantResponse(String type, byte[] content) {
        opaqueTag =
                '"' + HexFormat.of().formatHex(Arrays.copyOf(Digests.sha256().digest(content), ETAG_BYTES)) + '"';
        plain = withCacheHeaders(HttpRouteResponse.of(HttpResponseStatus.OK, type, content));
        compressed = withCacheHeaders(HttpRouteResponse.of(HttpResponseStatus.OK, type, gzip(content)))
                .with(HttpHeaderNames.CONTENT_ENCODING, "gzip");
        notModified = withCacheHeaders(HttpRouteResponse.empty(HttpResponseStatus.NOT_MODIFIED));
    }

    /** Returns status 304 if the client has the document, and otherwise the {@link #fullResponse}. */
    public HttpRouteResponse answer(HttpRequest request) {
        String known = request.header(HttpHeaderNames.IF_NONE_MATCH);
        return known != null && (known.trim().equals("*") || known.contains(opaqueTag))
                ? notModified
                : fullResponse(request);
    }

    /** Returns the document, compressed if the client accepts gzip. */
    public HttpRouteResponse fullResponse(HttpRequest request) {
        return acceptsGzip(request.header(HttpHeaderNames.ACCEPT_ENCODING)) ? compressed : plain;
    }

    /**
     * Makes browsers revalidate on every use, so that they never mix old and new files after an upgrade. The ETag is weak
     * (RFC 9110 8.8.1) because it covers both the plain and the compressed representation.
     */
    private HttpRouteResponse withCacheHeaders(HttpRouteResponse answer) {
        return answer.with(HttpHeaderNames.ETAG, "W/" + opaqueTag)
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
