package org.trestle.operations.web;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.feature.hostmeta.HostMetaRoute;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;

/** Tests the hosts that browsers receive in redirects and links. */
final class WebRedirectsTest {
    private static final ConnectionPeer OUTSIDE = ConnectionPeer.direct(new InetSocketAddress("203.0.113.7", 1));
    private static final ConnectionPeer INSIDE = ConnectionPeer.direct(new InetSocketAddress("10.0.0.77", 1));
    private static final String TARGET = "/join/a%2Fb?secret=x%20y&relay";

    private static HttpRequest request(ConnectionPeer peer, String host) {
        return new HttpRequest(
                "GET",
                "/join/a/b",
                Map.of(),
                TARGET,
                new DefaultHttpHeaders(),
                new byte[0],
                peer,
                true,
                host,
                new CompletableFuture<>(),
                () -> {});
    }

    private static HttpRouteResponse answer(HttpRoute route, ConnectionPeer peer, String host) {
        return route.answer(request(peer, host)).toCompletableFuture().join();
    }

    private static List<String> locations(HttpRouteResponse answer) {
        return answer.headers().stream()
                .filter(header -> header.name().toString().equals("location"))
                .map(header -> header.value().toString())
                .toList();
    }

    @Test
    void redirectToHttpsKeepsPathAndQuery() {
        assertEquals(
                List.of("https://a.example" + TARGET),
                locations(answer(new HttpsRedirectRoute(_ -> 443), OUTSIDE, "a.example:80")));
        assertEquals(
                List.of("https://[2001:db8::1]:8443" + TARGET),
                locations(answer(new HttpsRedirectRoute(_ -> 8443), OUTSIDE, "[2001:db8::1]")));
    }

    @Test
    void internalHostThatAProxySubstitutedIsNotRevealed() {
        assertEquals(List.of(), locations(answer(new HttpsRedirectRoute(_ -> 443), OUTSIDE.asProxy(), "10.0.0.1:80")));
        assertEquals(
                404,
                answer(new HostMetaRoute(), OUTSIDE.asProxy(), "trestle.default.svc:8443")
                        .status()
                        .code());
        assertEquals(
                200,
                answer(new HostMetaRoute(), OUTSIDE.asProxy(), "a.example")
                        .status()
                        .code());
    }

    @Test
    void internalFailoverHostsAreOnlyForBrowsersThatUseOne() {
        BrowserFailoverHosts hosts =
                new BrowserFailoverHosts(() -> List.of("b.example", "10.0.0.3", "c.default.svc"), List::of);
        assertEquals(List.of("b.example:444"), hosts.seenFrom(request(OUTSIDE, "a.example:444")));
        assertEquals(List.of("b.example"), hosts.seenFrom(request(OUTSIDE, "10.0.0.1")));
        assertEquals(List.of("b.example"), hosts.seenFrom(request(INSIDE, "a.example")));
        assertEquals(List.of("b.example", "10.0.0.3", "c.default.svc"), hosts.seenFrom(request(INSIDE, "10.0.0.1")));
        assertEquals(
                List.of(),
                hosts.seenFrom(
                        request(ConnectionPeer.throughEdge("dmz", OUTSIDE.client(), OUTSIDE.server()), "a.example")));
    }
}
