package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.BoshWire;
import org.trestle.feature.support.WebWire;
import org.trestle.net.admission.BusyGate;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ConnectionPeer;

/** On each transport, a client is refused with a retryable error while the queue is full, and logs in once it has had its turn. */
@Tag("slow")
final class OverloadRefusalTest extends WebServers {
    private final BusyGate busy = new BusyGate();

    @Override
    ConcurrentHandshakeLimiter gate() {
        return busy.gate;
    }

    private <T> T afterQueueing(Callable<T> login) throws Exception {
        busy.emptyQueue();
        FutureTask<T> client = new FutureTask<>(login);
        new Thread(client, "queued client").start();
        busy.admitWhenQueued();
        return client.get(90, TimeUnit.SECONDS);
    }

    @Test
    void tcp() throws Exception {
        try (Wire established = Wire.client(clients(0), "bob", "b")) {
            busy.fill(loops.next());
            try (Wire refused = new Wire(clients(0))) {
                refused.send("<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'"
                        + " version='1.0' to='" + TestCluster.DOMAIN + "'>");
                refused.until("<stream:error><resource-constraint .*</stream:stream>");
            }
            established
                    .send("<iq type='get' id='p'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("type='result'");
            afterQueueing(() -> Wire.client(clients(0), "alice", "a")).close();
        }
    }

    @Test
    void aCallBridgeIsNotQueued() throws Exception {
        busy.fill(loops.next());
        try (Wire bridge = Wire.component(components(0), "cb1", "secret-of-cb1")) {
            String self = "a@cb1." + TestCluster.DOMAIN;
            bridge.send("<message from='" + self + "' to='" + self + "'><body>here</body></message>")
                    .until("<body>here</body>");
        }
    }

    @Test
    void webSocket() throws Exception {
        busy.fill(loops.next());
        try (Wire refused = new Wire(new InetSocketAddress("127.0.0.1", port(0)))) {
            refused.send(
                    "GET /xmpp-websocket HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
                            + "Sec-WebSocket-Protocol: xmpp\r\n\r\n");
            refused.until("(?is)HTTP/1.1 503 .*retry-after: \\d");
        }
        afterQueueing(() -> WebWire.client(port(0), "alice", "a")).close();
    }

    @Test
    void bosh() throws Exception {
        busy.fill(loops.next());
        HttpResponse<String> refused = new BoshWire(port(0))
                .post("<body xmlns='http://jabber.org/protocol/httpbind' rid='1' wait='60' hold='1' to='"
                        + TestCluster.DOMAIN + "'/>")
                .get(90, TimeUnit.SECONDS);
        assertEquals(503, refused.statusCode());
        assertTrue(refused.headers().firstValue("Retry-After").isPresent());
        afterQueueing(() -> BoshWire.client(port(0), "alice", "a"));
    }

    @Test
    void aClientWhoseResumableStreamBrokePassesTheFullQueue() throws Exception {
        Wire first = Wire.client(clients(0), "alice", "a");
        first.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled");
        busy.fill(loops.next());
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", 1);
        assertTrue(busy.gate.refuses(ConnectionPeer.direct(address), false));

        first.abort();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (busy.gate.refuses(ConnectionPeer.direct(address), false)) {
            assertTrue(System.nanoTime() < deadline, "the address is not preferred");
            loops.next().submit(() -> {}).get();
        }
        assertTrue(busy.gate.refuses(ConnectionPeer.direct(new InetSocketAddress("127.0.0.9", 1)), false));
    }
}
