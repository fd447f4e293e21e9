package org.trestle.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetSocketAddress;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.http.TrustedProxyPolicy.ClientHeader;
import org.trestle.net.peer.ConnectionPeer;

final class TrustedProxyPolicyTest {
    private static final IpNetwork PROXIES = IpNetwork.of("10.0.0.0/24");
    private static final ConnectionPeer PROXY = peer("10.0.0.1");

    private TrustedProxyPolicy proxies = new TrustedProxyPolicy(PROXIES::contains, ClientHeader.AUTO);

    private static ConnectionPeer peer(String address) {
        return ConnectionPeer.direct(new InetSocketAddress(address, 40000));
    }

    private RequestOrigin origin(ConnectionPeer author, String... lines) {
        HttpHeaders headers = new DefaultHttpHeaders();
        for (String line : lines) {
            String[] field = line.split(": ", 2);
            headers.add(field[0], field[1]);
        }
        return proxies.origin(author, false, "node", headers);
    }

    private String client(String... lines) {
        return origin(PROXY, lines).peer().host();
    }

    private String url(String... lines) {
        RequestOrigin origin = origin(PROXY, lines);
        return (origin.secure() ? "https://" : "http://") + origin.host();
    }

    @Test
    void readsEveryFormOfClientAddress() {
        for (String line : new String[] {
            "X-Forwarded-For: 192.0.2.7",
            "X-Forwarded-For: 192.0.2.7:4711",
            "X-Forwarded-For: ::ffff:192.0.2.7",
            "X-Forwarded-For: 203.0.113.9,192.0.2.7, ",
            "X-Real-IP: 192.0.2.7",
            "Forwarded: for=192.0.2.7",
            "Forwarded: by=_a;For=\"192.0.2.7:_port\"",
            "Forwarded: for=203.0.113.9, for=192.0.2.7;note=\"a,\\\"b;for=203.0.113.9\""
        }) {
            assertEquals("192.0.2.7", client(line), line);
        }
        for (String line : new String[] {
            "X-Forwarded-For: 2001:db8::7",
            "X-Forwarded-For: [2001:db8::7]",
            "X-Forwarded-For: [2001:db8::7]:4711",
            "Forwarded: for=\"[2001:db8::7]:4711\""
        }) {
            assertEquals("2001:db8::7", client(line), line);
        }
        assertEquals("192.0.2.7", client("X-Forwarded-For: 203.0.113.9", "X-Forwarded-For: 192.0.2.7"));
    }

    @Test
    void clientWithoutUsableAddressHasNoPrivileges() {
        for (String line : new String[] {
            "Forwarded: for=_hidden", "Forwarded: for=192.0.2.7, proto=https", "X-Forwarded-For: localhost"
        }) {
            assertFalse(origin(PROXY, line).peer().isIn(address -> true), line);
        }
    }

    @Test
    void followsChainOnlyThroughConfiguredProxies() {
        assertEquals("192.0.2.7", client("X-Forwarded-For: 203.0.113.9, 192.0.2.7, 10.0.0.2"));
        assertEquals("10.0.0.1", client("X-Forwarded-For: 203.0.113.9, 127.0.0.1"));
        assertEquals(
                "https://a.example",
                url("Forwarded: for=192.0.2.7;proto=https;host=a.example, for=10.0.0.2;proto=http;host=inner"));
        assertEquals("https://node", url("X-Forwarded-For: 192.0.2.7, 10.0.0.2", "X-Forwarded-Proto: https,http"));
    }

    @Test
    void readsEveryFormOfSchemeHostAndPort() {
        for (String line : new String[] {
            "X-Forwarded-Proto: WSS",
            "X-Forwarded-Proto: https, https",
            "X-Forwarded-Scheme: https",
            "X-Forwarded-Ssl: on",
            "Front-End-Https: On",
            "Forwarded: proto=\"https\""
        }) {
            assertEquals("https://node", url(line), line);
        }
        assertFalse(origin(PROXY, "X-Forwarded-Proto: ws").mayServe());
        assertEquals("http://a.example:81", url("X-Forwarded-Host: a.example", "X-Forwarded-Port: 81"));
        assertEquals("http://[::1]:82", url("X-Forwarded-Host: [::1]:82", "X-Forwarded-Port: 81"));
        assertEquals("https://node", url("X-Forwarded-Proto: https", "X-Forwarded-Port: 443"));
        assertEquals("http://node", url("X-Forwarded-Host: a.example/\"><", "X-Forwarded-Port: 99999"));
    }

    @Test
    void usesOnlyTheConfiguredHeader() {
        String[] lines = {"X-Forwarded-For: 192.0.2.1", "Forwarded: for=192.0.2.2", "X-Real-IP: 192.0.2.3"};
        assertEquals("192.0.2.1", client(lines));
        proxies = new TrustedProxyPolicy(PROXIES::contains, ClientHeader.FORWARDED);
        assertEquals("192.0.2.2", client(lines));
        proxies = new TrustedProxyPolicy(PROXIES::contains, ClientHeader.X_REAL_IP);
        assertEquals("192.0.2.3", client(lines));
        assertEquals("10.0.0.1", client(lines[0]));
    }

    @Test
    void proxiedRequestIsNeverLocal() {
        ConnectionPeer loopback = peer("127.0.0.1");
        assertTrue(origin(loopback).peer().isLocal());
        for (String line : new String[] {"X-Forwarded-For: 127.0.0.1", "X-Forwarded-Proto: https", "Via: 1.1 proxy"}) {
            assertFalse(origin(loopback, line).peer().isLocal(), line);
        }
        proxies = new TrustedProxyPolicy(address -> true, ClientHeader.AUTO);
        assertFalse(origin(loopback).peer().isLocal(), "a configured proxy that adds no header");
    }

    @Test
    void ignoresHeadersOfOtherPeers() {
        String[] lines = {"X-Forwarded-For: 192.0.2.7", "X-Forwarded-Proto: https", "X-Forwarded-Host: a.example"};
        for (ConnectionPeer author : new ConnectionPeer[] {
            peer("203.0.113.9"),
            ConnectionPeer.throughEdge("dmz", PROXY.client(), PROXY.server()),
            ConnectionPeer.throughEdge("dmz", peer("127.0.0.1").client(), PROXY.server())
        }) {
            assertEquals(new RequestOrigin(author, false, false, "node"), origin(author, lines));
        }
    }

    @Test
    void clientCannotAffectTheEntryThatTheProxyAppends() {
        Random random = new Random(7239);
        String[] pieces = {"\"", "\\", ",", ";", "=", " ", "for=", "127.0.0.1", "10.0.0.2", "[", "]", ":", "host="};
        for (int round = 0; round < 3000; round++) {
            StringBuilder forged = new StringBuilder("x");
            random.ints(random.nextInt(12), 0, pieces.length).forEach(index -> forged.append(pieces[index]));
            assertEquals("192.0.2.7", client("Forwarded: " + forged + ", for=\"192.0.2.7\""), forged::toString);
            assertEquals("192.0.2.7", client("X-Forwarded-For: " + forged + ", 192.0.2.7"), forged::toString);
        }
    }
}
