package org.trestle.net.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import org.jspecify.annotations.Nullable;

/** Adds the headers that every response has, and writes the response. */
final class ResponseWriter {
    /**
     * The default content security policy. It keeps browsers from executing anything in a response, which may contain
     * untrusted text.
     */
    private static final String DEFAULT_CONTENT_SECURITY_POLICY = "default-src 'none'; frame-ancestors 'none'; sandbox";

    private ResponseWriter() {}

    /**
     * Writes a response to the connection.
     *
     * @param to the request being answered, or null for a final response, such as a refusal, that closes the connection
     * @param onProgress runs for each piece of a streamed body
     */
    static ChannelFuture write(
            ChannelHandlerContext context,
            @Nullable PartialHttpRequest to,
            HttpRouteResponse answer,
            boolean keepAlive,
            Runnable onProgress) {
        boolean headOnly = to != null && to.method().equals(HttpMethod.HEAD);
        BodySource source = answer.source();
        io.netty.handler.codec.http.HttpResponse response = source != null
                ? new DefaultHttpResponse(HttpVersion.HTTP_1_1, answer.status())
                : new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1,
                        answer.status(),
                        headOnly ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(answer.content()));
        response.headers()
                .set(
                        HttpHeaderNames.DATE,
                        DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC)))
                .set("x-content-type-options", "nosniff");
        answer.headers().forEach(line -> response.headers().add(line.name(), line.value()));
        // Do not add the default Content-Security-Policy or a Content-Length to a 304 response. They would replace the
        // headers of the browser's cached copy.
        boolean notModified = answer.status().equals(HttpResponseStatus.NOT_MODIFIED);
        if (!notModified && !response.headers().contains(HttpHeaderNames.CONTENT_SECURITY_POLICY)) {
            response.headers().set(HttpHeaderNames.CONTENT_SECURITY_POLICY, DEFAULT_CONTENT_SECURITY_POLICY);
        }
        if (!notModified && !answer.status().equals(HttpResponseStatus.NO_CONTENT)) {
            response.headers()
                    .set(HttpHeaderNames.CONTENT_LENGTH, source == null ? answer.content().length : source.length());
        }
        if (!keepAlive) {
            response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        } else if (to != null && !to.version().isKeepAliveDefault()) {
            response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
        }
        return source == null
                ? context.writeAndFlush(response)
                : StreamedResponse.write(context, response, source, headOnly, onProgress);
    }
}
