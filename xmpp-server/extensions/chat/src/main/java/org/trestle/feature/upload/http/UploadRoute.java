package org.trestle.feature.upload.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.upload.catalog.UploadNameSanitizer;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.feature.upload.storage.UploadContentStore;
import org.trestle.net.http.BodySink;
import org.trestle.net.http.BodySource;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.PeerLogLimiter;

/**
 * Accepts and serves files at {@code /upload/<id>/<name>}, on any node.
 *
 * <p>The route shares its origin with the web console, so uploaded content must never run as a script. Three measures
 * ensure that. Only harmless media types are served, and content sniffing is disabled. Everything except images, audio,
 * video and plain text is served as an attachment. The Content Security Policy sandboxes every response.
 */
public final class UploadRoute implements HttpRoute, AutoCloseable {
    public static final LimitedResource FILE_TRANSFERS = LimitedResource.count(
                    "file-transfers", "uploads and downloads in progress", LimitedResource.HOSTILE_PEERS)
            .withHeap(10, 7);

    /** The heap that one transfer buffers. Its socket buffers are in direct memory. */
    private static final int TRANSFER_HEAP_BYTES = 128 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(UploadRoute.class);
    private static final String METHODS = "GET, HEAD, PUT, OPTIONS";
    private static final String TOKEN_SCHEME = "Bearer ";

    /**
     * The Content Security Policy of every response. It forbids scripts, and allows only what the browser's built-in
     * viewer needs to show an image or play a video.
     */
    private static final String SECURITY_POLICY =
            "default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'none'; sandbox";

    private final HttpFileTransferDependencies context;
    private final UploadSettingsStore settings;
    private final BudgetShares transfers;
    private final PeerLogLimiter warnings = new PeerLogLimiter();

    public UploadRoute(
            Cluster cluster,
            UploadStore store,
            UploadSettingsStore settings,
            UploadContentStore contents,
            Supplier<Instant> clock,
            MeterRegistry registry) {
        this.settings = settings;
        this.transfers = new ResourceBudget(FILE_TRANSFERS, FILE_TRANSFERS.heapBytes() / TRANSFER_HEAP_BYTES, registry)
                .perPrincipal();
        this.context = new HttpFileTransferDependencies(
                cluster,
                store,
                contents,
                clock,
                BlockingAsyncAdapter.newExecutor("upload-write", 4),
                BlockingAsyncAdapter.newExecutor("upload-commit", 8),
                BlockingAsyncAdapter.newExecutor("upload-read", 16),
                Counter.builder("upload.transferred")
                        .baseUnit("bytes")
                        .tag("direction", "in")
                        .register(registry),
                Counter.builder("upload.transferred")
                        .baseUnit("bytes")
                        .tag("direction", "out")
                        .register(registry),
                Counter.builder("upload.failures").register(registry));
    }

    /** Returns the value of the Authorization header that a PUT request for this slot must have. */
    public static String authorization(UploadRecord.Reserved slot) {
        return TOKEN_SCHEME + slot.token();
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.CONNECTION);
    }

    @Override
    public boolean serves(String path) {
        return path.startsWith(UploadNameSanitizer.PATH_PREFIX);
    }

    /**
     * Adds CORS headers that allow every origin. This is safe because the only credentials are the URL and the slot's
     * token, which a browser never adds by itself.
     */
    static HttpRouteResponse withCors(HttpRouteResponse answer) {
        return answer.with(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, "*")
                .with(
                        HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS,
                        "Accept-Ranges, Content-Disposition, Content-Range, ETag, Retry-After");
    }

    static HttpRouteResponse error(HttpResponseStatus status, String reason) {
        return withCors(HttpRouteResponse.refusal(status, reason));
    }

    @Override
    public HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        return error(status, reason);
    }

    private @Nullable UploadRecord find(HttpRequest request) {
        UploadNameSanitizer.Address address = UploadNameSanitizer.parsePath(request.path());
        UploadRecord upload = address == null ? null : context.upload(address.id());
        return address != null
                        && upload != null
                        && upload.name().equals(address.name())
                        && upload.expiry(settings.policy())
                                .isAfter(context.clock().get())
                ? upload
                : null;
    }

    private static HttpRouteResponse noQuorum() {
        return error(HttpResponseStatus.SERVICE_UNAVAILABLE, "this node has no quorum; retry in a moment");
    }

    private static HttpRouteResponse tooManyTransfers() {
        return error(
                HttpResponseStatus.SERVICE_UNAVAILABLE, "too many file transfers are in progress; retry in a moment");
    }

    @Override
    public boolean streamsBody(HttpRequest head) {
        return head.method().equals("PUT");
    }

    @Override
    public BodySink openSink(HttpRequest head) throws RefusedException {
        UploadRecord slot = find(head);
        HttpRouteResponse refusal = context.cluster().serving() ? checkPut(head, slot) : noQuorum();
        if (refusal != null) {
            throw new RefusedException(refusal);
        }
        Runnable endTransfer =
                transfers.tryHold(Principal.account(Objects.requireNonNull(slot).account()), 1);
        if (endTransfer == null) {
            throw new RefusedException(tooManyTransfers());
        }
        return new UploadReceiver(context, slot, endTransfer, () -> warnings.allows(head.peer()));
    }

    private static @Nullable HttpRouteResponse checkPut(HttpRequest head, @Nullable UploadRecord slot) {
        if (slot == null) {
            return error(HttpResponseStatus.NOT_FOUND, "this slot does not exist or has expired; request a new one");
        }
        if (!(slot.state() instanceof UploadRecord.Reserved reserved)) {
            return error(HttpResponseStatus.CONFLICT, "this slot has already been used; request a new one");
        }
        String given = String.valueOf(head.header(HttpHeaderNames.AUTHORIZATION));
        if (!MessageDigest.isEqual(
                given.getBytes(UTF_8), authorization(reserved).getBytes(UTF_8))) {
            return error(HttpResponseStatus.FORBIDDEN, "the request lacks the Authorization header of this slot");
        }
        String length = head.header(HttpHeaderNames.CONTENT_LENGTH);
        if (length == null || head.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
            return error(HttpResponseStatus.LENGTH_REQUIRED, "an upload needs a Content-Length header");
        }
        // Parsing cannot fail, because the HTTP decoder has already validated Content-Length.
        long size = Long.parseLong(length.strip());
        return size == slot.size()
                ? null
                : error(
                        size > slot.size()
                                ? HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE
                                : HttpResponseStatus.BAD_REQUEST,
                        "this slot is for " + slot.size() + " bytes, but the Content-Length is " + size);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return switch (request.method()) {
            case "GET", "HEAD" -> download(request);
            case "OPTIONS" ->
                HttpRoute.now(withCors(HttpRouteResponse.empty(HttpResponseStatus.NO_CONTENT))
                        .with(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, METHODS)
                        .with(
                                HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS,
                                "Authorization, Content-Type, Range, If-Range, If-None-Match, *")
                        .with(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, "86400"));
            default ->
                HttpRoute.now(error(HttpResponseStatus.METHOD_NOT_ALLOWED, "this URL supports only " + METHODS)
                        .with(HttpHeaderNames.ALLOW, METHODS));
        };
    }

    private CompletionStage<HttpRouteResponse> download(HttpRequest request) {
        UploadRecord upload = find(request);
        if (upload == null || !(upload.state() instanceof UploadRecord.Stored file)) {
            // Answer 404 only while this node has a quorum. Without one, its records may be stale and the file may
            // exist.
            return HttpRoute.now(
                    context.cluster().serving()
                            ? error(HttpResponseStatus.NOT_FOUND, "this file does not exist or has expired")
                            : noQuorum());
        }
        String tag = "\"" + file.sha256() + "\"";
        if (String.valueOf(request.header(HttpHeaderNames.IF_NONE_MATCH)).contains(tag)) {
            return HttpRoute.now(withCors(HttpRouteResponse.empty(HttpResponseStatus.NOT_MODIFIED))
                    .with(HttpHeaderNames.ETAG, tag));
        }
        boolean get = request.method().equals("GET");
        String condition = request.header(HttpHeaderNames.IF_RANGE);
        ByteRange range = get && (condition == null || condition.equals(tag))
                ? ByteRange.parse(request.header(HttpHeaderNames.RANGE), upload.size())
                : null;
        if (range != null && range.length() == 0) {
            return HttpRoute.now(
                    error(HttpResponseStatus.REQUESTED_RANGE_NOT_SATISFIABLE, "the range is outside the file")
                            .with(HttpHeaderNames.CONTENT_RANGE, "bytes */" + upload.size()));
        }
        Runnable endTransfer =
                transfers.tryHold(Principal.unauthenticated(request.peer().network()), 1);
        if (endTransfer == null) {
            return HttpRoute.now(tooManyTransfers());
        }
        FileDownload body = new FileDownload(
                context, upload, file, range == null ? new ByteRange(0, upload.size()) : range, endTransfer);
        HttpRouteResponse response = describe(upload, range, body).with(HttpHeaderNames.ETAG, tag);
        return !get
                ? HttpRoute.now(response)
                : body.prefetch().handle((ready, failure) -> {
                    if (failure == null) {
                        // Dino does not finish many encrypted downloads until the connection closes.
                        return range == null ? response.closing() : response;
                    }
                    body.close();
                    if (warnings.allows(request.peer())) {
                        LOG.warn("cannot serve an upload of {}: {}", upload.account(), FailureCauses.describe(failure));
                    }
                    return error(HttpResponseStatus.SERVICE_UNAVAILABLE, "this file is unavailable now; retry later");
                });
    }

    private static HttpRouteResponse describe(UploadRecord upload, @Nullable ByteRange range, BodySource body) {
        String type = upload.contentType();
        String disposition = UploadNameSanitizer.isDisplayable(type) ? "inline" : "attachment";
        HttpRouteResponse response = withCors(HttpRouteResponse.streaming(
                        range == null ? HttpResponseStatus.OK : HttpResponseStatus.PARTIAL_CONTENT, body))
                .with(HttpHeaderNames.CONTENT_TYPE, type.equals("text/plain") ? type + "; charset=utf-8" : type)
                .with(
                        HttpHeaderNames.CONTENT_DISPOSITION,
                        disposition + "; filename*=UTF-8''" + UploadNameSanitizer.percentEncode(upload.name()))
                .with(HttpHeaderNames.CONTENT_SECURITY_POLICY, SECURITY_POLICY)
                .with(HttpHeaderNames.ACCEPT_RANGES, "bytes")
                .with(HttpHeaderNames.CACHE_CONTROL, "private, max-age=86400")
                .with("cross-origin-resource-policy", "cross-origin")
                .with("x-robots-tag", "noindex");
        return range == null
                ? response
                : response.with(
                        HttpHeaderNames.CONTENT_RANGE,
                        "bytes " + range.offset() + "-" + (range.offset() + range.length() - 1) + "/" + upload.size());
    }

    @Override
    public void close() {
        BlockingAsyncAdapter.stop(context.diskExecutor(), context.commitExecutor(), context.readExecutor());
    }
}
