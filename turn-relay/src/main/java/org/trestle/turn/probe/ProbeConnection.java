package org.trestle.turn.probe;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.io.OutboundGate;
import org.trestle.turn.stun.TurnFraming;

/** A blocking connection from a probe client to one relay. */
abstract class ProbeConnection implements Closeable {
    private static final int MAX_DATAGRAM_BYTES = 65_600;
    private static final int CONNECT_MILLIS = 10_000;

    static ProbeConnection open(ProbeTarget target) throws IOException {
        OutboundGate.requireOpen();
        return switch (target.protocol()) {
            case UDP -> new Datagrams(target);
            case TCP -> new Stream(connected(target));
            case TLS -> new Stream(secured(connected(target), target));
        };
    }

    abstract void send(ByteBuf message) throws IOException;

    /** Returns the next message, or null if none arrives within the timeout. */
    abstract @Nullable ByteBuf receive(int millis) throws IOException;

    /** Returns whether the transport can lose messages, so that requests must be retransmitted. */
    abstract boolean isUnreliable();

    private static Socket connected(ProbeTarget target) throws IOException {
        Socket socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            socket.connect(target.address(), CONNECT_MILLIS);
            socket.setSoTimeout(CONNECT_MILLIS);
            return socket;
        } catch (IOException failed) {
            socket.close();
            throw failed;
        }
    }

    /**
     * Starts TLS and accepts any certificate. The probe tests only packet delivery, and it sends a proof of the
     * password, never the password.
     */
    private static Socket secured(Socket plain, ProbeTarget target) throws IOException {
        try {
            return ChainTrustManager.ANY
                    .clientContext()
                    .getSocketFactory()
                    .createSocket(
                            plain,
                            target.address().getAddress().getHostAddress(),
                            target.address().getPort(),
                            true);
        } catch (GeneralSecurityException missing) {
            throw new IOException("this Java runtime does not support TLS", missing);
        }
    }

    private static final class Datagrams extends ProbeConnection {
        private final DatagramSocket socket;

        Datagrams(ProbeTarget target) throws IOException {
            socket = new DatagramSocket();
            socket.connect(target.address());
        }

        @Override
        void send(ByteBuf message) throws IOException {
            byte[] bytes = new byte[message.readableBytes()];
            message.readBytes(bytes);
            socket.send(new DatagramPacket(bytes, bytes.length));
        }

        @Override
        @Nullable
        ByteBuf receive(int millis) throws IOException {
            DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_BYTES], MAX_DATAGRAM_BYTES);
            socket.setSoTimeout(Math.max(1, millis));
            try {
                socket.receive(packet);
                return Unpooled.wrappedBuffer(packet.getData(), 0, packet.getLength());
            } catch (SocketTimeoutException none) {
                return null;
            }
        }

        @Override
        boolean isUnreliable() {
            return true;
        }

        @Override
        public void close() {
            socket.close();
        }
    }

    private static final class Stream extends ProbeConnection {
        private final Socket socket;
        private final InputStream in;
        private final ByteBuf read = Unpooled.buffer();

        Stream(Socket socket) throws IOException {
            this.socket = socket;
            this.in = socket.getInputStream();
        }

        @Override
        void send(ByteBuf message) throws IOException {
            byte[] bytes = new byte[message.readableBytes()];
            message.readBytes(bytes);
            socket.getOutputStream().write(bytes);
            socket.getOutputStream().flush();
        }

        @Override
        @Nullable
        ByteBuf receive(int millis) throws IOException {
            socket.setSoTimeout(Math.max(1, millis));
            byte[] chunk = new byte[4096];
            try {
                while (true) {
                    int length = read.readableBytes() < TurnFraming.PREFIX
                            ? Integer.MAX_VALUE
                            : TurnFraming.frameLength(read, read.readerIndex());
                    if (length == TurnFraming.NOT_TURN) {
                        throw new IOException("the response is not TURN");
                    }
                    if (read.readableBytes() >= length) {
                        byte[] message = new byte[length];
                        read.readBytes(message);
                        read.discardReadBytes();
                        return Unpooled.wrappedBuffer(message);
                    }
                    int count = in.read(chunk);
                    if (count < 0) {
                        throw new EOFException("the relay closed the connection");
                    }
                    read.writeBytes(chunk, 0, count);
                }
            } catch (SocketTimeoutException none) {
                return null;
            }
        }

        @Override
        boolean isUnreliable() {
            return false;
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
