package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a TLS ClientHello (RFC 8446 4.1.2) from which a shared port selects the protocol handler.
 *
 * @param serverName the SNI name (RFC 6066 3), or null
 * @param protocols the ALPN protocols (RFC 7301 3.1) in the client's order; empty if it offers none
 */
public record ClientHello(@Nullable String serverName, List<String> protocols) {
    /** The first byte of a record that carries a handshake. */
    public static final int HANDSHAKE = 0x16;

    /** The maximum size of a ClientHello, in bytes. Browsers need about 2,000. */
    static final int MAX_BYTES = 16_384;

    /** Represents a malformed ClientHello. The TLS engine reports the error later. */
    static final ClientHello MALFORMED = new ClientHello(null, List.of());

    private static final int RECORD_HEADER = 5;
    private static final int MESSAGE_HEADER = 4;
    private static final int CLIENT_HELLO = 1;
    private static final int VERSION_AND_RANDOM = 34;
    private static final int SERVER_NAME = 0;
    private static final int HOST_NAME = 0;
    private static final int ALPN = 16;

    /** The maximum length of a DNS name (RFC 1035 2.3.4). Longer names are ignored. */
    private static final int MAX_NAME_CHARS = 253;

    public ClientHello {
        protocols = List.copyOf(protocols);
    }

    /** Parses the records at the reader index without consuming them. Returns null if more bytes are needed. */
    public static @Nullable ClientHello read(ByteBuf bytes) {
        ByteBuf message = Unpooled.buffer(Math.min(MAX_BYTES, bytes.readableBytes()));
        int at = bytes.readerIndex();
        int end = bytes.writerIndex();
        while (at + RECORD_HEADER <= end) {
            int length = bytes.getUnsignedShort(at + 3);
            if (bytes.getUnsignedByte(at) != HANDSHAKE || length == 0) {
                return MALFORMED;
            }
            int available = Math.min(length, end - at - RECORD_HEADER);
            message.writeBytes(bytes, at + RECORD_HEADER, available);
            at += RECORD_HEADER + length;
            if (message.readableBytes() < MESSAGE_HEADER) {
                continue;
            }
            if (message.getUnsignedByte(0) != CLIENT_HELLO) {
                return MALFORMED;
            }
            int size = message.getUnsignedMedium(1);
            if (size <= message.readableBytes() - MESSAGE_HEADER) {
                return of(message.slice(MESSAGE_HEADER, size));
            }
        }
        return bytes.readableBytes() < MAX_BYTES ? null : MALFORMED;
    }

    private static ClientHello of(ByteBuf hello) {
        try {
            hello.skipBytes(VERSION_AND_RANDOM);
            hello.skipBytes(hello.readUnsignedByte()); // session ID
            hello.skipBytes(hello.readUnsignedShort()); // cipher suites
            hello.skipBytes(hello.readUnsignedByte()); // compression methods
            String name = null;
            List<String> protocols = List.of();
            ByteBuf extensions = hello.isReadable() ? hello.readSlice(hello.readUnsignedShort()) : hello;
            while (extensions.isReadable()) {
                int type = extensions.readUnsignedShort();
                ByteBuf content = extensions.readSlice(extensions.readUnsignedShort());
                if (type == SERVER_NAME) {
                    name = serverName(content);
                } else if (type == ALPN) {
                    protocols = protocols(content);
                }
            }
            return new ClientHello(name, protocols);
        } catch (IndexOutOfBoundsException cutShort) {
            return MALFORMED;
        }
    }

    private static @Nullable String serverName(ByteBuf content) {
        ByteBuf names = content.readSlice(content.readUnsignedShort());
        while (names.isReadable()) {
            int type = names.readUnsignedByte();
            String name = names.readSlice(names.readUnsignedShort()).toString(StandardCharsets.US_ASCII);
            if (type == HOST_NAME) {
                return name.length() > MAX_NAME_CHARS ? null : name;
            }
        }
        return null;
    }

    private static List<String> protocols(ByteBuf content) {
        ByteBuf names = content.readSlice(content.readUnsignedShort());
        List<String> protocols = new ArrayList<>();
        while (names.isReadable()) {
            protocols.add(names.readSlice(names.readUnsignedByte()).toString(StandardCharsets.US_ASCII));
        }
        return protocols;
    }
}
