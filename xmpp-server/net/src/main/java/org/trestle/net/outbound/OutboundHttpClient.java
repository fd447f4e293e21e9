package org.trestle.net.outbound;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.DateFormatter;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedExecutors;

/**
 * Sends HTTP/1.1 requests to servers that the operator has configured. It limits the total duration of a request and the size of
 * its response. It follows no redirects, which could lead to any host, and never repeats a request. Thread-safe.
 *
 * <p>Java's own clients cannot replace it. One refuses host names with an underscore, and the other has no total deadline and
 * repeats a POST, which a provider that rotates refresh tokens takes for theft.
 *
 * @param maxBodyBytes the largest response body, or {@link #IGNORE_BODY}
 * @param proxies supplies the selector when a request starts, or null for direct connections
 */
public record OutboundHttpClient(
        Trust trust, Duration timeout, int maxBodyBytes, Supplier<@Nullable ProxySelector> proxies) {
    /** Ends a request as soon as its status has arrived. */
    public static final int IGNORE_BODY = 0;

    /** The parser of dates throws for a longer text. */
    private static final int MAX_DATE_CHARS = 64;

    /** Supplies the TLS context. It is called for each HTTPS request, on a thread that may block. */
    @FunctionalInterface
    public interface Trust {
        SSLContext context() throws IOException;
    }

    public record Request(String method, URI url, Map<String, String> headers, ByteBuffer body) {
        public static Request get(URI url) {
            return new Request("GET", url, Map.of(), ByteBuffer.allocate(0));
        }

        /** Omits the headers and the body, which may contain secrets. */
        @Override
        public String toString() {
            return method + " request";
        }
    }

    /** @param headers the last value of each header, by its name in lower case */
    public record Response(int status, Map<String, String> headers, ByteBuffer body) {
        /** Returns the delay that the server asks for (RFC 9110 section 10.2.3). It is not positive if there is none. */
        public Duration retryAfter(Instant now) {
            String value = headers.getOrDefault("retry-after", "").strip();
            if (value.matches("[0-9]{1,18}")) {
                return Duration.ofSeconds(Long.parseLong(value));
            }
            Date date = value.length() > MAX_DATE_CHARS ? null : DateFormatter.parseHttpDate(value);
            return date == null ? Duration.ZERO : Duration.between(now, date.toInstant());
        }

        public byte[] bytes() {
            byte[] bytes = new byte[body.remaining()];
            body.duplicate().get(bytes);
            return bytes;
        }
    }

    /** The threads start with the first request, because many nodes never send one. */
    private static final class Threads {
        static final EventLoopGroup LOOP = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("outbound-http", true), NioIoHandler.newFactory());
        static final Executor BLOCKING = BoundedExecutors.create("outbound-http-dns", 8, 1024);
    }

    /** Creates a client that uses the node's proxy. */
    public OutboundHttpClient(Trust trust, Duration timeout, int maxBodyBytes) {
        this(trust, timeout, maxBodyBytes, ProxySelector::getDefault);
    }

    /**
     * Completes with the response, whatever its status is. Fails with an {@link IOException} whose message is meant for the operator,
     * and contains neither a path nor a header. Callbacks must not block.
     */
    public CompletableFuture<Response> send(Request request) {
        return new OutboundHttpExchange(this, request, Threads.LOOP.next()).start(Threads.BLOCKING);
    }

    /** Like {@link #send}, but blocks for at most the timeout. */
    public Response exchange(Request request) throws IOException {
        CompletableFuture<Response> response = send(request);
        try {
            return response.get(timeout.multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(Objects.requireNonNull(failed.getCause()).getMessage(), failed);
        } catch (TimeoutException stalled) {
            throw new IOException("this node is too busy to complete the request", stalled);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request was interrupted");
        } finally {
            response.cancel(false);
        }
    }
}
