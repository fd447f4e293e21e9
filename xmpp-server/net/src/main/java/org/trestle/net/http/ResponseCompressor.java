package org.trestle.net.http;

import io.netty.handler.codec.compression.StandardCompressionOptions;
import io.netty.handler.codec.http.HttpContentCompressor;
import io.netty.handler.codec.http.HttpHeaderNames;
import org.jspecify.annotations.Nullable;

/**
 * Compresses HTTP responses. Responses that support range requests are left uncompressed, because their byte offsets
 * refer to the stored content (RFC 9110 14.1.2). So are those with an ETag, because a {@link ConstantResponse} is compressed only once.
 */
final class ResponseCompressor extends HttpContentCompressor {
    /** Responses below this size in bytes are not compressed. */
    private static final int MIN_COMPRESSED_BYTES = 1024;

    ResponseCompressor() {
        super(MIN_COMPRESSED_BYTES, StandardCompressionOptions.gzip(), StandardCompressionOptions.deflate());
    }

    @Override
    protected @Nullable Result beginEncode(io.netty.handler.codec.http.HttpResponse response, String acceptEncoding)
            throws Exception {
        return response.headers().contains(HttpHeaderNames.ACCEPT_RANGES)
                        || response.headers().contains(HttpHeaderNames.ETAG)
                ? null
                : super.beginEncode(response, acceptEncoding);
    }
}
