package org.trestle.feature.bytestreams;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * Performs the server's side of the SOCKS5 handshake (RFC 1928) as XEP-0065 5.3.2 restricts it: no authentication, and a
 * CONNECT request whose domain name is a SHA-1 hash. Afterwards it removes itself from the pipeline.
 */
final class SocksHandshake extends ByteToMessageDecoder {
    static final byte VERSION = 5;

    private static final byte NO_AUTHENTICATION = 0;
    private static final byte NO_ACCEPTABLE_METHOD = (byte) 0xff;
    private static final byte CONNECT = 1;
    private static final byte IPV4_ADDRESS = 1;
    private static final byte DOMAIN_NAME = 3;
    private static final byte SUCCEEDED = 0;
    private static final byte NOT_ALLOWED = 2;
    private static final byte COMMAND_NOT_SUPPORTED = 7;
    private static final byte ADDRESS_TYPE_NOT_SUPPORTED = 8;
    private static final int HASH_CHARS = 40;

    /** The version, the command, a reserved byte, the address type and the length of the name. */
    private static final int REQUEST_HEAD_BYTES = 5;

    private static final int PORT_BYTES = 2;

    private final Predicate<String> register;
    private boolean greeted;
    private boolean refused;

    /**
     * @param register receives the hash from the CONNECT request in lower case, and returns whether the connection is
     *     accepted
     */
    SocksHandshake(Predicate<String> register) {
        this.register = register;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (refused) {
            in.skipBytes(in.readableBytes());
        } else if (greeted) {
            readRequest(context, in);
        } else if (in.readableBytes() >= 2 && in.readableBytes() >= 2 + in.getUnsignedByte(in.readerIndex() + 1)) {
            boolean version5 = in.readByte() == VERSION;
            ByteBuf methods = in.readSlice(in.readUnsignedByte());
            greeted = version5 && methods.bytesBefore(NO_AUTHENTICATION) >= 0;
            if (greeted) {
                context.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {VERSION, NO_AUTHENTICATION}));
            } else {
                refuse(context, new byte[] {VERSION, NO_ACCEPTABLE_METHOD});
            }
        }
    }

    private void readRequest(ChannelHandlerContext context, ByteBuf in) {
        if (in.readableBytes() < REQUEST_HEAD_BYTES) {
            return;
        }
        int at = in.readerIndex();
        if (in.getByte(at) != VERSION || in.getByte(at + 1) != CONNECT) {
            refuseRequest(context, COMMAND_NOT_SUPPORTED);
        } else if (in.getByte(at + 3) != DOMAIN_NAME) {
            refuseRequest(context, ADDRESS_TYPE_NOT_SUPPORTED);
        } else if (in.getUnsignedByte(at + 4) != HASH_CHARS) {
            refuseRequest(context, NOT_ALLOWED);
        } else if (in.readableBytes() >= REQUEST_HEAD_BYTES + HASH_CHARS + PORT_BYTES) {
            byte[] request = new byte[REQUEST_HEAD_BYTES + HASH_CHARS + PORT_BYTES];
            in.readBytes(request);
            String hash = new String(request, REQUEST_HEAD_BYTES, HASH_CHARS, StandardCharsets.US_ASCII)
                    .toLowerCase(Locale.ROOT);
            if (hash.chars().allMatch(HexFormat::isHexDigit) && register.test(hash)) {
                request[1] = SUCCEEDED; // The reply repeats the address and the port of the request.
                context.writeAndFlush(Unpooled.wrappedBuffer(request));
                context.pipeline().remove(this);
            } else {
                refuseRequest(context, NOT_ALLOWED);
            }
        }
    }

    private void refuseRequest(ChannelHandlerContext context, byte code) {
        refuse(context, new byte[] {VERSION, code, 0, IPV4_ADDRESS, 0, 0, 0, 0, 0, 0});
    }

    private void refuse(ChannelHandlerContext context, byte[] reply) {
        refused = true;
        context.writeAndFlush(Unpooled.wrappedBuffer(reply)).addListener(ChannelFutureListener.CLOSE);
    }
}
