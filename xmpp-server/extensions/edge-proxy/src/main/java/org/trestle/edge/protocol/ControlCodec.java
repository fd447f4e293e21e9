package org.trestle.edge.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageCodec;
import io.netty.handler.codec.CorruptedFrameException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.ControlMessage.Configure;
import org.trestle.edge.protocol.ControlMessage.Decline;
import org.trestle.edge.protocol.ControlMessage.Enroll;
import org.trestle.edge.protocol.ControlMessage.Heartbeat;
import org.trestle.edge.protocol.ControlMessage.HeartbeatReply;
import org.trestle.edge.protocol.ControlMessage.Hello;
import org.trestle.edge.protocol.ControlMessage.Open;
import org.trestle.edge.protocol.ControlMessage.Refused;
import org.trestle.edge.protocol.ControlMessage.Revoke;
import org.trestle.edge.protocol.ControlMessage.Status;
import org.trestle.edge.protocol.ControlMessage.StatusRequest;
import org.trestle.edge.protocol.ControlMessage.Welcome;

/**
 * Encodes control messages as frames: a length in four bytes, a type in one byte, and the fields. Unknown types and
 * additional bytes at the end of a frame are ignored, so that a later release can add both. Invalid input causes a
 * {@link CorruptedFrameException}.
 */
public final class ControlCodec extends ByteToMessageCodec<ControlMessage> {
    /** The maximum size of a frame, in bytes, from a peer that has not authenticated yet. */
    public static final int MAX_GREETING_BYTES = 1024;

    /** The maximum size of a frame, in bytes, that a node accepts from an edge. */
    public static final int MAX_EDGE_FRAME_BYTES = 512 * 1024;

    /**
     * The maximum size of a frame from a node, in bytes. It is large enough for edge settings that contain 250,000 TURN
     * credential revocations.
     */
    public static final int MAX_NODE_FRAME_BYTES = 8 * 1024 * 1024;

    private static final int ENROLL = 1;
    private static final int HELLO = 2;
    private static final int WELCOME = 3;
    private static final int REFUSED = 4;
    private static final int HEARTBEAT = 5;
    private static final int HEARTBEAT_REPLY = 6;
    private static final int CONFIGURE = 7;
    private static final int OPEN = 8;
    private static final int DECLINE = 9;
    private static final int STATUS_REQUEST = 10;
    private static final int STATUS = 11;
    private static final int REVOKE = 12;
    private static final int CONNECT = 13;
    private static final int CONNECTED = 14;
    private static final int CHECK_LOGINS = 20;
    private static final int CORRECT_LOGINS = 21;

    private int maxFrameBytes;

    /** A frame ends before its last field, as the greeting of an unsupported release does. */
    public static final class MissingFieldsException extends CorruptedFrameException {
        private static final long serialVersionUID = 1;

        MissingFieldsException(EOFException cause) {
            super("a frame ends before its last field", cause);
        }
    }

    public ControlCodec(int maxFrameBytes) {
        super(ControlMessage.class);
        this.maxFrameBytes = maxFrameBytes;
    }

    /** Sets the maximum size, in bytes, of the frames that this codec accepts from now on. */
    public void allow(int bytes) {
        maxFrameBytes = bytes;
    }

    @Override
    protected void encode(ChannelHandlerContext context, ControlMessage message, ByteBuf frame) throws IOException {
        int start = frame.writerIndex();
        frame.writeInt(0);
        try (DataOutputStream out = new DataOutputStream(new ByteBufOutputStream(frame))) {
            write(out, message);
        }
        frame.setInt(start, frame.writerIndex() - start - Integer.BYTES);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf bytes, List<Object> messages) {
        if (bytes.readableBytes() < Integer.BYTES) {
            return;
        }
        int length = bytes.getInt(bytes.readerIndex());
        if (length < 1 || length > maxFrameBytes) {
            bytes.skipBytes(bytes.readableBytes());
            throw new CorruptedFrameException("a frame has " + length + " bytes; the limit is " + maxFrameBytes);
        }
        if (bytes.readableBytes() - Integer.BYTES < length) {
            return;
        }
        try (DataInputStream in = new DataInputStream(
                new ByteBufInputStream(bytes.skipBytes(Integer.BYTES).readSlice(length)))) {
            ControlMessage message = read(in);
            if (message != null) {
                messages.add(message);
            }
        } catch (EOFException incomplete) {
            throw new MissingFieldsException(incomplete);
        } catch (IOException | IllegalArgumentException invalid) {
            throw new CorruptedFrameException("a frame is invalid: " + invalid, invalid);
        }
    }

    private static void write(DataOutputStream out, ControlMessage message) throws IOException {
        switch (message) {
            case Enroll enroll -> {
                out.writeByte(ENROLL);
                out.writeInt(enroll.version());
                out.writeUTF(enroll.secret());
            }
            case Hello hello -> {
                out.writeByte(HELLO);
                out.writeInt(hello.version());
                out.writeUTF(hello.id());
                out.writeUTF(hello.instance());
                out.writeUTF(hello.name());
                out.writeUTF(hello.site());
            }
            case Welcome welcome -> {
                out.writeByte(WELCOME);
                write(out, welcome.profile());
            }
            case Refused refused -> {
                out.writeByte(REFUSED);
                out.writeUTF(refused.reason());
            }
            case Heartbeat heartbeat -> {
                out.writeByte(HEARTBEAT);
                out.writeLong(heartbeat.stamp());
                out.writeBoolean(heartbeat.accepting());
            }
            case HeartbeatReply reply -> {
                out.writeByte(HEARTBEAT_REPLY);
                out.writeLong(reply.stamp());
                out.writeLong(reply.clockMillis());
                out.writeBoolean(reply.relaying());
                out.writeBoolean(reply.foreign());
            }
            case ControlMessage.CheckLogins check -> {
                out.writeByte(CHECK_LOGINS);
                writeLogins(out, check.revoked());
            }
            case ControlMessage.CorrectLogins corrections -> {
                out.writeByte(CORRECT_LOGINS);
                writeLogins(out, corrections.revoked());
            }
            case Configure configure -> {
                out.writeByte(CONFIGURE);
                EdgePolicyCodec.write(out, configure.policy());
            }
            case Open open -> {
                out.writeByte(OPEN);
                write(out, open.ticket());
                out.writeUTF(open.port().name());
                ControlMessageFieldCodec.socket(out, open.client());
                ControlMessageFieldCodec.socket(out, open.server());
            }
            case Decline decline -> {
                out.writeByte(DECLINE);
                write(out, decline.ticket());
            }
            case StatusRequest request -> {
                out.writeByte(STATUS_REQUEST);
                out.writeBoolean(request.withLog());
            }
            case Status status -> {
                out.writeByte(STATUS);
                EdgeStatusReportCodec.write(out, status.report());
            }
            case ControlMessage.Connect connect -> {
                out.writeByte(CONNECT);
                write(out, connect.ticket());
                ControlMessageFieldCodec.socket(out, connect.server());
            }
            case ControlMessage.Connected connected -> {
                out.writeByte(CONNECTED);
                write(out, connected.ticket());
                out.writeUTF(connected.failure());
            }
            case Revoke _ -> out.writeByte(REVOKE);
        }
    }

    private static @Nullable ControlMessage read(DataInputStream in) throws IOException {
        return switch (in.readUnsignedByte()) {
            case ENROLL -> new Enroll(in.readInt(), in.readUTF());
            case HELLO ->
                new Hello(
                        in.readInt(),
                        ControlMessageFieldCodec.text(in),
                        ControlMessageFieldCodec.text(in),
                        ControlMessageFieldCodec.text(in),
                        ControlMessageFieldCodec.text(in));
            case WELCOME -> new Welcome(profile(in));
            case REFUSED -> new Refused(ControlMessageFieldCodec.text(in));
            case HEARTBEAT -> new Heartbeat(in.readLong(), in.readBoolean());
            case HEARTBEAT_REPLY ->
                new HeartbeatReply(in.readLong(), in.readLong(), in.readBoolean(), in.readBoolean());
            case CHECK_LOGINS -> new ControlMessage.CheckLogins(logins(in));
            case CORRECT_LOGINS -> new ControlMessage.CorrectLogins(logins(in));
            case CONFIGURE -> new Configure(EdgePolicyCodec.read(in));
            case OPEN ->
                new Open(
                        ticket(in),
                        PublicPort.valueOf(ControlMessageFieldCodec.text(in)),
                        ControlMessageFieldCodec.socket(in),
                        ControlMessageFieldCodec.socket(in));
            case DECLINE -> new Decline(ticket(in));
            case STATUS_REQUEST -> new StatusRequest(in.readBoolean());
            case STATUS -> new Status(EdgeStatusReportCodec.read(in));
            case REVOKE -> new Revoke();
            case CONNECT -> new ControlMessage.Connect(ticket(in), ControlMessageFieldCodec.socket(in));
            case CONNECTED -> new ControlMessage.Connected(ticket(in), ControlMessageFieldCodec.text(in));
            default -> null;
        };
    }

    private static void writeLogins(DataOutputStream out, Map<String, Boolean> revoked) throws IOException {
        ControlMessageFieldCodec.list(out, revoked.entrySet(), login -> {
            out.writeUTF(login.getKey());
            out.writeBoolean(login.getValue());
        });
    }

    private static Map<String, Boolean> logins(DataInputStream in) throws IOException {
        return ControlMessageFieldCodec.map(in, ControlMessage.CheckLogins.MAX_LOGINS, in::readBoolean);
    }

    private static void write(DataOutputStream out, TunnelTicket ticket) throws IOException {
        out.writeLong(ticket.high());
        out.writeLong(ticket.low());
    }

    private static TunnelTicket ticket(DataInputStream in) throws IOException {
        return new TunnelTicket(in.readLong(), in.readLong());
    }

    private static void write(DataOutputStream out, AdvertisedEdgeConfig profile) throws IOException {
        ControlMessageFieldCodec.address(out, profile.publicAddress());
        out.writeShort(profile.httpsPort());
        out.writeShort(profile.clientPort());
        out.writeShort(profile.httpPort());
        out.writeShort(profile.turnPort());
        out.writeShort(profile.turnTlsPort());
        out.writeUTF(profile.turnName());
        out.writeShort(profile.firstRelayPort());
        out.writeShort(profile.lastRelayPort());
        out.writeInt(profile.timeoutMillis());
        out.writeShort(profile.serverPort());
        out.writeUTF(profile.site());
        out.writeUTF(profile.ipv6Host());
    }

    private static AdvertisedEdgeConfig profile(DataInputStream in) throws IOException {
        return new AdvertisedEdgeConfig(
                ControlMessageFieldCodec.address(in),
                in.readUnsignedShort(),
                in.readUnsignedShort(),
                in.readUnsignedShort(),
                in.readUnsignedShort(),
                in.readUnsignedShort(),
                in.readUTF(),
                in.readUnsignedShort(),
                in.readUnsignedShort(),
                in.readInt(),
                in.readUnsignedShort(),
                ControlMessageFieldCodec.text(in),
                ControlMessageFieldCodec.text(in));
    }
}
