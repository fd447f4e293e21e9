package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Transport;

/**
 * Serves the DTLS clients (RFC 7350) of one UDP port on one event loop. It keeps no state for a client until the client
 * has proved its address by returning a handshake cookie. The cookie is issued by one temporary DTLS engine and
 * verified by another.
 */
final class DtlsListener implements UdpSocket.Receiver {

    private final RelayEventLoop loop;
    private final UdpClientListener port;
    private final ClientTransportMap<DtlsClientTransport> legs;
    private final DtlsHelloRateLimiter limit;
    private final DtlsEngine.ScratchBuffer room = new DtlsEngine.ScratchBuffer();
    private int handshakes;

    DtlsListener(RelayEventLoop loop, UdpClientListener port, long secret) {
        this.loop = loop;
        this.port = port;
        this.legs = new ClientTransportMap<>(secret);
        this.limit = new DtlsHelloRateLimiter(loop.limits().dtlsHellosPerSecond(), secret, System.nanoTime());
    }

    @Override
    public void received(ByteBuf view, long high, long low, int clientPort) {
        TurnTls tls = loop.tls();
        if (tls == null) {
            return;
        }
        DtlsClientTransport leg = legs.get(high, low, clientPort);
        if (leg != null) {
            leg.received(view);
            return;
        }
        byte[] datagram = new byte[view.readableBytes()];
        view.getBytes(view.readerIndex(), datagram);
        DtlsClientHello hello = DtlsClientHello.read(datagram);
        if (hello != null) {
            TransportAddress client = new TransportAddress(high, low, clientPort);
            if (!limit.allows(client, System.nanoTime())) {
                loop.counters().add(NetCounters.Count.DTLS_HELLO_RATE, 1);
                return;
            }
            try {
                begin(tls.dtls(client), hello, client);
            } catch (SSLException | IllegalStateException e) {
                loop.counters().add(NetCounters.Count.HANDSHAKE_FAILED, 1);
            }
        }
    }

    private void begin(SSLContext context, DtlsClientHello hello, TransportAddress client) throws SSLException {
        DtlsEngine engine = new DtlsEngine(context, room);
        List<byte[]> cookie = engine.receive(ByteBuffer.wrap(hello.withoutCookie()), ByteBuffer.allocate(0));
        if (hello.cookieLength() == 0) {
            loop.counters().add(NetCounters.Count.DTLS_COOKIES, 1);
            answer(cookie, hello, client);
            return;
        }
        if (handshakes >= loop.limits().maxDtlsHandshakes()) {
            loop.counters().add(NetCounters.Count.DTLS_REFUSED, 1);
            return;
        }
        engine.useHandshakePacketSize();
        List<byte[]> flight = engine.receive(ByteBuffer.wrap(hello.record()), ByteBuffer.allocate(0));
        if (flight.isEmpty() || !DtlsClientHello.isServerHello(flight.get(0))) {
            loop.counters().add(NetCounters.Count.DTLS_COOKIES, 1);
            answer(flight, hello, client);
            return;
        }
        NetCounters.Count refused = loop.admitDtls(client);
        if (refused != null) {
            loop.counters().add(refused, 1);
            return;
        }
        DtlsClientTransport leg = new DtlsClientTransport(
                new FiveTuple(client, port.server(), Transport.DTLS), this, engine, loop.datagrams());
        legs.put(client.high(), client.low(), client.port(), leg);
        handshakes++;
        loop.handshakeBegins(leg);
        leg.sendAll(flight);
    }

    /** Answers a client whose address is unverified, never with more bytes than it sent. */
    private void answer(List<byte[]> records, DtlsClientHello hello, TransportAddress client) {
        int allowed = hello.record().length;
        for (byte[] record : records) {
            allowed -= record.length;
            if (allowed < 0) {
                return;
            }
            send(record, client);
        }
    }

    void send(byte[] record, TransportAddress client) {
        if (record.length > 0) {
            port.socket().send(Unpooled.wrappedBuffer(record), client.high(), client.low(), client.port());
        }
    }

    RelayEventLoop loop() {
        return loop;
    }

    void established(DtlsClientTransport leg) {
        handshakes--;
        loop.established(leg);
    }

    /** Closes the sessions of all clients and notifies them. */
    void close() {
        legs.forEach(DtlsClientTransport::close);
    }

    /** Removes a client whose session has been closed. */
    void remove(DtlsClientTransport leg, boolean wasEstablished) {
        TransportAddress client = leg.fiveTuple().client();
        @Nullable DtlsClientTransport known = legs.get(client.high(), client.low(), client.port());
        if (known == leg) {
            legs.remove(client.high(), client.low(), client.port());
            if (!wasEstablished) {
                handshakes--;
            }
            loop.ended(leg);
        }
    }
}
