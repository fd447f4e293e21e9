package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import io.netty.handler.codec.haproxy.HAProxySSLTLV;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

    /** The maximum header length, which allows for the addresses and about a kilobyte of additional fields. */
    private static final int MAX_BYTES = 1_024;

    private static final byte[] SIGNATURE = {0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a};
    private static final byte[] TEXT_SIGNATURE = "PROXY ".getBytes(StandardCharsets.US_ASCII);
    private static final Pattern TEXT_ADDRESSES =
            Pattern.compile("PROXY TCP[46] (?<source>\\S+) (?<destination>\\S+) ");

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
        if (!mayHaveSignature(bytes)) {
            return INVALID;
        }
        // The decoder reads a copy on the heap, so the slices that it retains need not be released.
        byte[] received = ByteBufUtil.getBytes(bytes, bytes.readerIndex(), Math.min(bytes.readableBytes(), MAX_BYTES));
        byte[] conforming = withOneFamily(received);
        ByteBuf copy = Unpooled.wrappedBuffer(conforming);
        EmbeddedChannel decoder = new EmbeddedChannel(new HAProxyMessageDecoder(MAX_BYTES));
        try {
            decoder.writeInbound(copy.retain());
            HAProxyMessage message = decoder.readInbound();
            if (message == null) {
                return bytes.readableBytes() < MAX_BYTES ? null : INVALID;
            }
            ProxyHeader header = of(message, copy.readerIndex() - (conforming.length - received.length));
            message.release();
            return header;
        } catch (DecoderException malformed) {
            return INVALID;
        }
    }

    /**
     * Rewrites a text header that has one address of each family to IPv6. The specification forbids that form, but nginx sends
     * it when it passes on a client's address from a load balancer of the other family.
     */
    private static byte[] withOneFamily(byte[] received) {
        String text = new String(received, StandardCharsets.ISO_8859_1);
        Matcher addresses = TEXT_ADDRESSES.matcher(text);
        if (!addresses.lookingAt()) {
            return received;
        }
        String source = addresses.group("source");
        String destination = addresses.group("destination");
        if (source.contains(":") == destination.contains(":")) {
            return received;
        }
        return ("PROXY TCP6 " + asIpv6(source) + " " + asIpv6(destination) + " " + text.substring(addresses.end()))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String asIpv6(String address) {
        return NetUtil.isValidIpV4Address(address) ? "::ffff:" + address : address;
    }

    /** Whether the bytes are a signature of either version, its beginning, or more. */
    public static boolean mayHaveSignature(ByteBuf bytes) {
        return mayBeginWith(bytes, SIGNATURE) || mayBeginWith(bytes, TEXT_SIGNATURE);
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

    private static ProxyHeader of(HAProxyMessage message, int length) {
        HAProxyProxiedProtocol protocol = message.proxiedProtocol();
        if (protocol != HAProxyProxiedProtocol.TCP4 && protocol != HAProxyProxiedProtocol.TCP6) {
            return new ProxyHeader(length, null, null, message.command() == HAProxyCommand.PROXY, false);
        }
        InetAddress source = NetUtil.createInetAddressFromIpAddressString(message.sourceAddress());
        InetAddress destination = NetUtil.createInetAddressFromIpAddressString(message.destinationAddress());
        if (source == null || destination == null) {
            return INVALID; // The decoder accepts an IPv6 address with any text as its zone.
        }
        return new ProxyHeader(
                length,
                TransportAddress.of(source, message.sourcePort()),
                TransportAddress.of(destination, message.destinationPort()),
                true,
                message.tlvs().stream().anyMatch(field -> field instanceof HAProxySSLTLV tls && tls.isPP2ClientSSL()));
    }
}
