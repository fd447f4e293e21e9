package org.trestle.operations.web;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.hostmeta.HostMetaRoute;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;

/** Checks that the links point to the requested host (XEP-0156). */
final class HostMetaRouteTest {

    private static HttpRouteResponse answer(String path, String host) {
        InetSocketAddress client = new InetSocketAddress("127.0.0.1", 1);
        return new HostMetaRoute()
                .answer(new HttpRequest(
                        "GET",
                        path,
                        Map.of(),
                        path,
                        new DefaultHttpHeaders(),
                        new byte[0],
                        ConnectionPeer.direct(client),
                        true,
                        host,
                        new CompletableFuture<>(),
                        () -> {}))
                .toCompletableFuture()
                .join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"example.com", "node_1.example.com:8443", "10.0.0.1:8443", "[2001:db8::1]"})
    void usesTheRequestedHost(String host) {
        HttpRouteResponse json = answer("/.well-known/host-meta.json", host);
        assertEquals("application/json; charset=utf-8", json.headers().get(0).value());
        assertEquals(
                "{\"links\":[{\"rel\":\"urn:xmpp:alt-connections:websocket\",\"href\":\"wss://" + host
                        + "/xmpp-websocket\"},{\"rel\":\"urn:xmpp:alt-connections:xbosh\",\"href\":\"https://" + host
                        + "/http-bind\"}]}",
                new String(json.content()));
        HttpRouteResponse xml = answer("/.well-known/host-meta", host);
        assertEquals("application/xrd+xml; charset=utf-8", xml.headers().get(0).value());
        assertEquals(
                "<?xml version='1.0' encoding='utf-8'?><XRD xmlns='http://docs.oasis-open.org/ns/xri/xrd-1.0'>"
                        + "<Link rel='urn:xmpp:alt-connections:websocket' href='wss://" + host
                        + "/xmpp-websocket'/><Link rel='urn:xmpp:alt-connections:xbosh' href='https://" + host
                        + "/http-bind'/></XRD>",
                new String(xml.content()));
    }
}
