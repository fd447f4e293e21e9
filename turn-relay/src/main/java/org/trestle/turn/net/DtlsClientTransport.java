package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.PeerConnection;
import org.trestle.turn.relay.TurnClientTransport;

/** A DTLS client whose address has been verified by the cookie exchange. */
final class DtlsClientTransport extends TurnClientTransport implements CrossLoopForwarder.ForwardableLeg {

    /**
     * The number of times that the last flight is retransmitted, about once per second, while the client does not
     * respond.
     */
    private static final int MAX_RETRANSMISSIONS = 6;

    private final DtlsListener clients;
    private final DtlsEngine engine;
    private final DatagramBatcher loop;
    private CrossLoopForwarder.@Nullable ProxyLeg forwardTo;
    private boolean hasAllocation;
    private boolean closed;
    private int retransmissions;

    DtlsClientTransport(FiveTuple fiveTuple, DtlsListener clients, DtlsEngine engine, DatagramBatcher loop) {
        super(fiveTuple);
        this.clients = clients;
        this.engine = engine;
        this.loop = loop;
    }

    boolean isRetained() {
        return hasAllocation;
    }

    /** Processes a datagram from the client. */
    void received(ByteBuf view) {
        int from = view.readerIndex();
        int length = view.readableBytes();
        // Decrypt into a new buffer rather than the event loop's shared receive memory, because this method does not
        // know which part of that memory is free.
        ByteBuffer plain = ByteBuffer.allocate(length + 64);
        boolean before = engine.isEstablished();
        try {
            sendAll(engine.receive(view.nioBuffer(from, length), plain));
        } catch (SSLException | IllegalStateException e) {
            clients.loop().counters().add(NetCounters.Count.HANDSHAKE_FAILED, before ? 0 : 1);
            end(!before);
            return;
        }
        if (!before && engine.isEstablished()) {
            clients.established(this);
        }
        if (plain.position() > 0) {
            deliver(plain);
        }
        if (engine.isClosed()) {
            end(true);
        }
    }

    private void deliver(ByteBuffer plain) {
        plain.flip();
        ByteBuf message = RelayEventLoop.buffer(plain.remaining()).writeBytes(plain);
        if (forwardTo != null) {
            forwardTo.forward(message);
        } else {
            clients.loop().relay().fromClient(this, message);
        }
    }

    void sendAll(List<byte[]> records) {
        for (byte[] record : records) {
            clients.send(record, fiveTuple().client());
        }
    }

    /** Retransmits the last flight. Called about once per second until the handshake is complete. */
    void retransmit() {
        if (++retransmissions > MAX_RETRANSMISSIONS) {
            return;
        }
        try {
            sendAll(engine.retransmit());
        } catch (SSLException | IllegalStateException e) {
            end(true);
        }
    }

    @Override
    public void send(ByteBuf message) {
        try {
            if (engine.isEstablished() && !closed) {
                clients.send(engine.wrap(message.nioBuffer()), fiveTuple().client());
            }
        } catch (SSLException e) {
            loop.counters().add(NetCounters.Count.DATAGRAMS_NOT_SENT, 1);
        } finally {
            message.release();
        }
    }

    @Override
    public void close() {
        end(true);
    }

    private void end(boolean sendAlert) {
        if (closed) {
            return;
        }
        closed = true;
        if (sendAlert) {
            try {
                clients.send(engine.close(), fiveTuple().client());
            } catch (SSLException e) {
                // The DTLS close_notify alert could not be created. Only count the failure, because there is no other
                // way to notify the client.
                loop.counters().add(NetCounters.Count.DATAGRAMS_NOT_SENT, 1);
            }
        }
        clients.remove(this, engine.isEstablished());
        if (forwardTo != null) {
            forwardTo.disconnected();
        } else {
            clients.loop().relay().clientClosed(this);
        }
    }

    @Override
    public void retained() {
        hasAllocation = true;
    }

    @Override
    public void released() {
        hasAllocation = false;
        if (!closed) {
            clients.loop().established(this);
        }
    }

    @Override
    public void splice(PeerConnection peer) {
        peer.close();
    }

    @Override
    public Executor eventLoop() {
        return loop.executor();
    }

    @Override
    public void setForwardTarget(CrossLoopForwarder.@Nullable ProxyLeg leg) {
        forwardTo = leg;
    }
}
