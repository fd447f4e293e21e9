package org.trestle.net.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.port.SharedPortProtocol;

/** Serves HTTP on any number of ports, with one set of routes and limits. Thread-safe. */
public final class HttpServer implements SharedPortProtocol {
    /** The ALPN protocol name (RFC 7301 6). */
    public static final String ALPN = "http/1.1";

    private static final HttpRoute NOT_FOUND_ROUTE = new HttpRoute() {
        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return true;
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            return HttpRoute.now(
                    HttpRouteResponse.refusal(HttpResponseStatus.NOT_FOUND, "there is nothing at this address"));
        }
    };

    private volatile Consumer<HttpRequest> observer = request -> {};
    private final Settings settings;
    private final EnumMetricCounters<HttpMetricEvent> counters = new EnumMetricCounters<>(HttpMetricEvent.class);
    private final EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals =
            new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
    private final ListenerConnectionLimiter admission;
    private final BodyMemoryBudget bodyBudget;
    private final RequestCostLimiter requestCosts;
    private final AtomicInteger unanswered = new AtomicInteger();
    private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    /**
     * The settings of an HTTP server.
     *
     * @param routes the first route that serves a path receives the request
     * @param tls called for each connection; the context must offer {@link #ALPN}
     * @param proxies the peers that may use plaintext and send forwarding headers
     */
    public record Settings(
            List<HttpRoute> routes, Supplier<SslContext> tls, TrustedProxyPolicy proxies, HttpLimits limits) {
        /**
         * Creates settings that trust these proxies and detect automatically which forwarding header names the client.
         */
        public Settings(
                List<HttpRoute> routes, Supplier<SslContext> tls, Predicate<InetAddress> proxies, HttpLimits limits) {
            this(routes, tls, new TrustedProxyPolicy(proxies, TrustedProxyPolicy.ClientHeader.AUTO), limits);
        }

        public Settings {
            routes = List.copyOf(routes);
        }
    }

    public HttpServer(Settings settings) {
        this(settings, new RequestCostLimiter(System::nanoTime));
    }

    HttpServer(Settings settings, RequestCostLimiter requestCosts) {
        this.requestCosts = requestCosts;
        this.settings = settings;
        this.bodyBudget = new BodyMemoryBudget(settings.limits().contents());
        this.admission = new ListenerConnectionLimiter(
                settings.limits().connections(), settings.limits().unauthenticatedPerAddress(), arrivals);
    }

    /** Returns the routes, in the order in which they are matched. */
    public List<HttpRoute> routes() {
        return settings.routes();
    }

    @Override
    public String name() {
        return "http";
    }

    @Override
    public String unavailableTag() {
        return "no-http";
    }

    @Override
    public List<String> protocols() {
        return List.of(ALPN);
    }

    @Override
    public boolean yields() {
        return true;
    }

    @Override
    public SslContext tls() {
        return settings.tls().get();
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return false;
    }

    /** Returns whether the bytes begin like an HTTP request, with a method in upper case (RFC 9112 3.1). */
    @Override
    public Boolean recognizes(ByteBuf bytes) {
        int first = bytes.getUnsignedByte(bytes.readerIndex());
        return first >= 'A' && first <= 'Z';
    }

    @Override
    public @Nullable CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        if (admission.closed()) {
            return null;
        }
        ConnectionPeer peer = caller.peer();
        ListenerConnectionLimiter.Ticket ticket = settings.proxies().isProxy(peer)
                ? admission.admitProxy(peer, channel::close)
                : admission.admit(peer, channel::close);
        if (ticket == null) {
            channel.close();
            return CompletableFuture.completedFuture(null);
        }
        channel.closeFuture().addListener(closed -> ticket.release());
        HttpPeer visitor = new HttpPeer(
                peer,
                caller.encrypted() || peer.path() == ConnectionPeer.Path.TLS_BALANCER,
                settings.proxies(),
                ticket);
        HttpConnection connection =
                new HttpConnection(this, visitor, ConnectionBufferLimiter.of(channel), FairReader.shareOf(channel));
        channel.pipeline()
                .addLast(
                        connection.gate(),
                        new HttpServerCodec(new HttpDecoderConfig()
                                .setHeadersFactory(CountLimitedHttpHeaders.FACTORY)
                                .setTrailersFactory(CountLimitedHttpHeaders.FACTORY)
                                .setMaxInitialLineLength(settings.limits().line())
                                .setMaxHeaderSize(settings.limits().head())),
                        new ResponseCompressor(),
                        connection);
        open.add(channel);
        return CompletableFuture.completedFuture(null);
    }

    HttpLimits limits() {
        return settings.limits();
    }

    BodyMemoryBudget bodyBudget() {
        return bodyBudget;
    }

    HttpRoute route(String path) {
        for (HttpRoute route : settings.routes()) {
            if (route.serves(path)) {
                return route;
            }
        }
        return NOT_FOUND_ROUTE;
    }

    /** Passes each request to {@code listener} before its route gets it. The listener must not block. */
    public void observe(Consumer<HttpRequest> listener) {
        observer = listener;
    }

    /**
     * Charges the route's cost to the client's network, and calls the route. An exception from the route is returned as
     * a failed stage.
     *
     * @param inSession whether the request belongs to an authenticated BOSH session, whose stanzas are charged instead
     */
    CompletionStage<HttpRouteResponse> answer(PartialHttpRequest incoming, boolean inSession, Runnable reserve) {
        unanswered.incrementAndGet();
        CompletionStage<HttpRouteResponse> answer;
        try {
            HttpRequest request = incoming.takeRequest(reserve);
            observer.accept(request);
            HttpRoute route = incoming.route();
            if (inSession
                    || requestCosts.tryCharge(
                            request.peer().unauthenticated(), route.policy().cost())) {
                answer = route.answer(request);
            } else {
                counters.count(HttpMetricEvent.REFUSED);
                answer = HttpRoute.now(route.refusal(HttpResponseStatus.TOO_MANY_REQUESTS, RequestCostLimiter.REFUSAL));
            }
        } catch (RuntimeException failure) {
            answer = CompletableFuture.failedFuture(failure);
        }
        return answer.whenComplete((given, failed) -> unanswered.decrementAndGet());
    }

    /** Returns the number of requests that await a response. */
    public int unanswered() {
        return unanswered.get();
    }

    /** Returns the counters for HTTP events. */
    public EnumMetricCounters<HttpMetricEvent> counters() {
        return counters;
    }

    /** Returns the admission counters. */
    public EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals() {
        return arrivals;
    }

    /** Returns the number of open connections, including WebSockets. */
    public int connections() {
        return admission.connections();
    }

    /**
     * Returns the memory that buffered request bodies currently occupy, in bytes. The first 8 KiB of each body are not
     * counted.
     */
    public long contents() {
        return bodyBudget.usedBytes();
    }

    /** Stops admitting connections and closes the open ones. */
    public void close() {
        admission.close();
        open.close();
    }
}
