package org.trestle.deploy.bench.turn;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.net.DatagramBatcher;
import org.trestle.turn.net.UdpSocket;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.PasswordAlgorithm;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;
import org.trestle.turn.stun.TurnFraming;
import org.trestle.turn.stun.XorAddress;

/** One TURN client with its allocation and its peer. Used only on the load generator's event loop. */
final class RelayedClient {
    private static final int CHANNEL = 0x4000;
    private static final int MISMATCH = 437;
    private static final int UDP_PEERS = 17 << 24;

    private final TurnLoadGenerator load;
    private final DatagramBatcher loop;
    private final TransportAddress server;
    private UdpSocket link;
    private final UdpSocket peer;
    private final TransportAddress self;
    private final StunWriter writer = new StunWriter();
    private final MessageIntegrity integrity = new MessageIntegrity();
    private byte[] unanswered = new byte[0];
    private byte[] nonce = new byte[0];
    private byte[] realm = new byte[0];
    private byte[] key = new byte[0];
    private long transaction;
    private @Nullable TransportAddress relayed;
    private long sentToPeer;
    private long sentToClient;
    private long atPeer;
    private long atClient;

    RelayedClient(TurnLoadGenerator load, DatagramBatcher loop, InetSocketAddress server) throws IOException {
        this.load = load;
        this.loop = loop;
        this.server = TransportAddress.of(server);
        this.peer = open(this::receivedByPeer);
        this.self = TransportAddress.of(peer.localAddress());
        this.link = open(this::receivedByClient);
    }

    private UdpSocket open(Consumer<ByteBuf> receiver) throws IOException {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        UdpSocket.Options options = new UdpSocket.Options(false, false, load.runs(), false, 4 << 20);
        return UdpSocket.open(loop, any, options, (view, high, low, port) -> receiver.accept(view));
    }

    private void send(ByteBuf message) {
        link.send(message, server.high(), server.low(), server.port());
    }

    /** Requests an allocation, and then a channel to the peer. */
    void begin() {
        request(StunMethod.ALLOCATE);
    }

    /** Deletes the allocation and closes the sockets. */
    void end() {
        if (relayed != null) {
            request(StunMethod.REFRESH);
        }
        peer.close();
        link.close();
    }

    private void tryAnotherAddress() {
        link.close();
        try {
            link = open(this::receivedByClient);
            request(StunMethod.ALLOCATE);
        } catch (IOException e) {
            load.failed("cannot open another socket: " + e.getMessage());
        }
    }

    private void request(StunMethod method) {
        ByteBuf out = PooledByteBufAllocator.DEFAULT.directBuffer(512);
        writer.begin(out, method.type(StunClass.REQUEST), System.identityHashCode(this), ++transaction);
        switch (method) {
            case ALLOCATE -> writer.number(AttributeType.REQUESTED_TRANSPORT, UDP_PEERS);
            case CHANNEL_BIND ->
                writer.number(AttributeType.CHANNEL_NUMBER, CHANNEL << 16)
                        .xorAddress(AttributeType.XOR_PEER_ADDRESS, self);
            default -> writer.number(AttributeType.LIFETIME, 0);
        }
        if (nonce.length > 0) {
            writer.text(AttributeType.USERNAME, TurnBenchmarkServer.USER)
                    .value(AttributeType.REALM, realm)
                    .value(AttributeType.NONCE, nonce)
                    .integrity(integrity, key);
        }
        writer.end();
        unanswered = ByteBufUtil.getBytes(out);
        send(out);
    }

    /** Retransmits the unanswered request, if there is one. */
    void retransmit() {
        if (unanswered.length > 0) {
            send(PooledByteBufAllocator.DEFAULT.directBuffer(unanswered.length).writeBytes(unanswered));
        }
    }

    private void receivedByClient(ByteBuf message) {
        if (isChannelData(message)) {
            atClient = load.arrived(message, message.readerIndex() + 4, atClient);
            return;
        }
        StunMessage stun = new StunMessage();
        if (!stun.read(message)) {
            // Count the packet as unexpected, because it is neither ChannelData nor STUN. It can be late media from an
            // earlier workload, in which a peer's socket had the same port number.
            load.stray();
        } else if (stun.transactionLow() == transaction) {
            answered(stun);
        }
    }

    private void answered(StunMessage stun) {
        unanswered = new byte[0];
        if (stun.messageClass() == StunClass.ERROR) {
            refused(stun);
        } else if (stun.method() == StunMethod.ALLOCATE) {
            XorAddress address = new XorAddress();
            if (address.read(stun, stun.find(AttributeType.XOR_RELAYED_ADDRESS))) {
                relayed = address.address();
                request(StunMethod.CHANNEL_BIND);
            }
        } else if (stun.method() == StunMethod.CHANNEL_BIND) {
            load.ready(this);
        }
    }

    private static boolean isChannelData(ByteBuf message) {
        return message.readableBytes() >= TurnFraming.CHANNEL_HEADER
                && TurnFraming.isChannelData(message.getUnsignedByte(message.readerIndex()));
    }

    private void refused(StunMessage stun) {
        byte[] error = stun.value(AttributeType.ERROR_CODE);
        int code = error == null || error.length < 4 ? 0 : error[2] * 100 + error[3];
        if (code == MISMATCH) {
            // Error 437: the server still has an allocation for this client address from an earlier run. Some servers
            // retain it for a second or more, so wait and then try another address.
            load.executor().schedule(this::tryAnotherAddress, 1_200, TimeUnit.MILLISECONDS);
            return;
        }
        byte[] givenNonce = stun.value(AttributeType.NONCE);
        byte[] givenRealm = stun.value(AttributeType.REALM);
        if (nonce.length > 0 || givenNonce == null || givenRealm == null) {
            load.failed("the server refused a request: " + code);
            return;
        }
        nonce = givenNonce;
        realm = givenRealm;
        String name = new String(realm, StandardCharsets.UTF_8);
        key = LongTermKey.of(PasswordAlgorithm.MD5, TurnBenchmarkServer.USER, name, TurnBenchmarkServer.PASSWORD);
        request(StunMethod.ALLOCATE);
    }

    private void receivedByPeer(ByteBuf payload) {
        atPeer = load.arrived(payload, payload.readerIndex(), atPeer);
    }

    /** Sends {@code count} packets of {@code size} bytes from the client to the peer. */
    void sendToPeer(int count, int size) {
        int padding = -size & 3;
        for (int i = 0; i < count; i++) {
            ByteBuf out = PooledByteBufAllocator.DEFAULT.directBuffer(size + 8);
            out.writeShort(CHANNEL).writeShort(size);
            fill(out, size, ++sentToPeer);
            send(out.writeZero(padding));
        }
    }

    /** Sends {@code count} packets of {@code size} bytes from the peer to the client. */
    void sendToClient(int count, int size) {
        TransportAddress to = relayed;
        if (to == null) {
            return;
        }
        for (int i = 0; i < count; i++) {
            ByteBuf out = PooledByteBufAllocator.DEFAULT.directBuffer(size);
            fill(out, size, ++sentToClient);
            peer.send(out, to.high(), to.low(), to.port());
        }
    }

    private static void fill(ByteBuf out, int size, long number) {
        out.writeLong(number).writeLong(System.nanoTime()).writeZero(size - 16);
    }
}
