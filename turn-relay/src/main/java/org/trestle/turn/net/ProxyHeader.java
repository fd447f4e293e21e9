package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * A PROXY protocol header of version 1 (text) or 2 (binary), which identifies the client behind a proxy.
 *
 * @param length the length of the header in bytes
 * @param source the client's address; null for the proxy's own connections (LOCAL) or if the family is not TCP over IP
 * @param destination the address to which the client connected; null if {@code source} is null
 * @param relayed false if the proxy opened the connection for itself, for example as a health check
 * @param clientTls whether the proxy reports that it terminated the client's TLS (PP2_TYPE_SSL)
 */
public record ProxyHeader(
        int length,
        @Nullable TransportAddress source,
        @Nullable TransportAddress destination,
        boolean relayed,
        boolean clientTls) {

    /** The length of the fixed part of the header in bytes. */
    static final int FIXED_BYTES = 16;

    /** The maximum header length, which allows for the addresses and about a kilobyte of additional fields. */
    static final int MAX_BYTES = 1_024;

    private static final byte[] SIGNATURE = {0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a};
    private static final byte[] TEXT_SIGNATURE = "PROXY ".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_TEXT_BYTES = 107;
    private static final int TCP_IPV4 = 0x11;
    private static final int TCP_IPV6 = 0x21;
    private static final int TYPE_SSL = 0x20;
    private static final int CLIENT_SSL = 0x01;

    /**
     * The value that {@link #read} returns if the data is not a PROXY header, has an unsupported version or is too
     * long.
     */
    static final ProxyHeader INVALID = new ProxyHeader(-1, null, null, false, false);

    public boolean isInvalid() {
        return length < 0;
    }

    /** Parses the header at the reader index without advancing the index. Returns null if more bytes are needed. */
    public static @Nullable ProxyHeader read(ByteBuf bytes) {
        int at = bytes.readerIndex();
        if (!mayBeginWith(bytes, SIGNATURE)) {
            return mayBeginWith(bytes, TEXT_SIGNATURE) ? readText(bytes) : INVALID;
        }
        if (bytes.readableBytes() < FIXED_BYTES) {
            return null;
        }
        int command = bytes.getUnsignedByte(at + 12);
        int length = FIXED_BYTES + bytes.getUnsignedShort(at + 14);
        if ((command != 0x20 && command != 0x21) || length > MAX_BYTES) {
            return INVALID;
        }
        if (bytes.readableBytes() < length) {
            return null;
        }
        return command == 0x20
                ? new ProxyHeader(length, null, null, false, false)
                : addresses(bytes, at, length, bytes.getUnsignedByte(at + 13));
    }

    /** Whether the bytes begin with the signature of either version, even if the rest of the header is invalid. */
    public static boolean hasSignature(ByteBuf bytes) {
        return (bytes.readableBytes() >= SIGNATURE.length && mayBeginWith(bytes, SIGNATURE))
                || (bytes.readableBytes() >= TEXT_SIGNATURE.length && mayBeginWith(bytes, TEXT_SIGNATURE));
    }

    private static boolean mayBeginWith(ByteBuf bytes, byte[] signature) {
        for (int i = 0; i < Math.min(signature.length, bytes.readableBytes()); i++) {
            if (bytes.getByte(bytes.readerIndex() + i) != signature[i]) {
                return false;
            }
        }
        return true;
    }

    /** Parses a line such as {@code PROXY TCP4 192.0.2.1 192.0.2.2 40000 443}. */
    private static @Nullable ProxyHeader readText(ByteBuf bytes) {
        int length = bytes.bytesBefore(Math.min(bytes.readableBytes(), MAX_TEXT_BYTES), (byte) '\n') + 1;
        if (length == 0) {
            return bytes.readableBytes() < MAX_TEXT_BYTES ? null : INVALID;
        }
        String line = bytes.toString(bytes.readerIndex(), length, StandardCharsets.US_ASCII);
        if (!line.endsWith("\r\n")) {
            return INVALID;
        }
        String[] fields = line.substring(0, length - 2).split(" ", -1);
        if (fields[1].equals("UNKNOWN")) {
            return new ProxyHeader(length, null, null, true, false);
        }
        if (fields.length != 6 || !(fields[1].equals("TCP4") || fields[1].equals("TCP6"))) {
            return INVALID;
        }
        TransportAddress source = textAddress(fields[2], fields[4]);
        TransportAddress destination = textAddress(fields[3], fields[5]);
        return source == null || destination == null
                ? INVALID
                : new ProxyHeader(length, source, destination, true, false);
    }

    private static @Nullable TransportAddress textAddress(String address, String port) {
        InetAddress ip = NetUtil.createInetAddressFromIpAddressString(address);
        return ip != null && port.matches("\\d{1,5}") && Integer.parseInt(port) <= 0xffff
                ? TransportAddress.of(ip, Integer.parseInt(port))
                : null;
    }

    private static ProxyHeader addresses(ByteBuf bytes, int at, int length, int family) {
        if (family == TCP_IPV4 && length >= FIXED_BYTES + 12) {
            return new ProxyHeader(
                    length,
                    new TransportAddress(
                            0, TransportAddress.ipv4(bytes.getInt(at + 16)), bytes.getUnsignedShort(at + 24)),
                    new TransportAddress(
                            0, TransportAddress.ipv4(bytes.getInt(at + 20)), bytes.getUnsignedShort(at + 26)),
                    true,
                    clientTls(bytes, at + FIXED_BYTES + 12, at + length));
        }
        if (family == TCP_IPV6 && length >= FIXED_BYTES + 36) {
            return new ProxyHeader(
                    length,
                    new TransportAddress(
                            bytes.getLong(at + 16), bytes.getLong(at + 24), bytes.getUnsignedShort(at + 48)),
                    new TransportAddress(
                            bytes.getLong(at + 32), bytes.getLong(at + 40), bytes.getUnsignedShort(at + 50)),
                    true,
                    clientTls(bytes, at + FIXED_BYTES + 36, at + length));
        }
        return new ProxyHeader(length, null, null, true, false);
    }

    /**
     * Returns whether the proxy reports that the client connected over TLS (PP2_TYPE_SSL). It searches the
     * type-length-value fields that follow the addresses in the header.
     */
    private static boolean clientTls(ByteBuf bytes, int from, int end) {
        for (int at = from; at + 3 < end; at += 3 + bytes.getUnsignedShort(at + 1)) {
            if (bytes.getUnsignedByte(at) == TYPE_SSL && bytes.getUnsignedShort(at + 1) > 0) {
                return (bytes.getByte(at + 3) & CLIENT_SSL) != 0;
            }
        }
        return false;
    }
}
