package org.trestle.deploy.support.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.PasswordAlgorithm;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;

/** A TURN allocation over TCP, which ends with its connection, or the error with which it was refused. */
public final class RelayedCall implements AutoCloseable {
    private static final int HEADER = 20;
    private static final int UDP = 17 << 24;
    private static final int CHALLENGE = 401;
    private static final int IPV4 = 1;
    private static final int MAGIC_COOKIE = 0x2112A442;

    private static final SecureRandom RANDOM = new SecureRandom();
    private final Socket socket;
    private int code;
    private int nextChannel = 0x4000;
    private @Nullable Login login;
    private @Nullable InetSocketAddress alternate;

    private RelayedCall(Socket socket) {
        this.socket = socket;
    }

    public static RelayedCall open(NodeProcess node, String user, String password) throws IOException {
        return open(node.address(), node.turnPort(), user, password);
    }

    public static RelayedCall open(String host, int port, String user, String password) throws IOException {
        ByteBuf first = allocate(
                null); // Build the request before connecting, because the relay quickly closes a silent connection.
        RelayedCall call = new RelayedCall(new Socket(host, port));
        StunMessage challenge = call.ask(first);
        if (code(challenge) != CHALLENGE) {
            throw new IOException("an Allocate without credentials was answered with " + code(challenge));
        }
        call.login = new Login(challenge, user, password);
        call.judge(call.ask(allocate(call.login)));
        return call;
    }

    private record Login(StunMessage challenge, String user, String password) {
        private void write(StunWriter into) {
            byte[] realm = value(challenge, AttributeType.REALM);
            into.text(AttributeType.USERNAME, user)
                    .value(AttributeType.REALM, realm)
                    .value(AttributeType.NONCE, value(challenge, AttributeType.NONCE))
                    .integrity(
                            new MessageIntegrity(),
                            LongTermKey.of(
                                    PasswordAlgorithm.MD5, user, new String(realm, StandardCharsets.UTF_8), password));
        }
    }

    private static byte[] value(StunMessage message, int attribute) {
        byte[] value = message.value(attribute);
        if (value == null) {
            throw new AssertionError("the response lacks the attribute " + attribute);
        }
        return value;
    }

    private static ByteBuf allocate(@Nullable Login login) {
        ByteBuf request = Unpooled.buffer();
        StunWriter writer = new StunWriter();
        writer.begin(request, StunMethod.ALLOCATE.type(StunClass.REQUEST), RANDOM.nextInt(), RANDOM.nextLong())
                .number(AttributeType.REQUESTED_TRANSPORT, UDP);
        if (login != null) {
            login.write(writer);
        }
        return writer.end();
    }

    private StunMessage ask(ByteBuf request) throws IOException {
        request.readBytes(socket.getOutputStream(), request.readableBytes());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] header = new byte[HEADER];
        in.readFully(header);
        byte[] body = new byte[Unpooled.wrappedBuffer(header).getUnsignedShort(2)];
        in.readFully(body);
        StunMessage answer = new StunMessage();
        if (!answer.read(Unpooled.wrappedBuffer(header, body).copy())) {
            throw new IOException("the response is not a STUN message");
        }
        return answer;
    }

    private static int code(StunMessage answer) {
        byte[] error = answer.value(AttributeType.ERROR_CODE);
        return error == null ? 0 : (error[2] & 7) * 100 + (error[3] & 0xff);
    }

    private void judge(StunMessage answer) throws IOException {
        code = code(answer);
        byte[] address = answer.value(AttributeType.ALTERNATE_SERVER);
        if (address != null) {
            byte[] host = new byte[address.length - 4];
            System.arraycopy(address, 4, host, 0, host.length);
            alternate =
                    new InetSocketAddress(InetAddress.getByAddress(host), (address[2] & 0xff) << 8 | address[3] & 0xff);
        }
    }

    /** Binds a channel to a port of 127.0.0.1, which sends nothing to that port. Returns the error code, or 0. */
    public int bindChannelToLoopback(int port) throws IOException {
        return bindChannel("127.0.0.1", port);
    }

    /** Binds a channel to a peer with an IPv4 address, which sends nothing to the peer. Returns the error code, or 0. */
    public int bindChannel(String address, int port) throws IOException {
        int host = Unpooled.wrappedBuffer(InetAddress.getByName(address).getAddress())
                .readInt();
        ByteBuf peer = Unpooled.buffer()
                .writeShort(IPV4)
                .writeShort(port ^ (MAGIC_COOKIE >>> 16))
                .writeInt(host ^ MAGIC_COOKIE);
        StunWriter writer = new StunWriter();
        writer.begin(
                        Unpooled.buffer(),
                        StunMethod.CHANNEL_BIND.type(StunClass.REQUEST),
                        RANDOM.nextInt(),
                        RANDOM.nextLong())
                .number(AttributeType.CHANNEL_NUMBER, nextChannel++ << 16)
                .value(AttributeType.XOR_PEER_ADDRESS, ByteBufUtil.getBytes(peer));
        Objects.requireNonNull(login).write(writer);
        return code(ask(writer.end()));
    }

    /** Sends data to the peer of the channel that was bound last. Its length must be a multiple of four. */
    public void sendOnLatestChannel(byte[] data) throws IOException {
        ByteBuf frame = Unpooled.buffer()
                .writeShort(nextChannel - 1)
                .writeShort(data.length)
                .writeBytes(data);
        socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
    }

    /** Returns the error code, or 0 if the allocation succeeded. */
    public int code() {
        return code;
    }

    /** Returns the alternate server, or null. */
    public @Nullable InetSocketAddress alternate() {
        return alternate;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
