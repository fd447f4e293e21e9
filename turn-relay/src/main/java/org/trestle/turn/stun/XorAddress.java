package org.trestle.turn.stun;

import io.netty.buffer.ByteBuf;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;

/**
 * Parses XOR-MAPPED-ADDRESS and similar attributes (RFC 8489 section 14.2) into primitive fields without allocating.
 * Each event loop reuses one instance.
 */
public final class XorAddress {
    private long high;
    private long low;
    private int port;
    private int family;

    /**
     * Parses the address whose value begins at {@code offset} of {@code message}.
     *
     * @return whether the length matches the family
     */
    public boolean read(StunMessage message, int offset) {
        ByteBuf bytes = message.bytes();
        int length = message.length(offset);
        if (length != 8 && length != 20) {
            return false;
        }
        family = bytes.getUnsignedByte(offset + 1);
        port = bytes.getUnsignedShort(offset + 2) ^ (StunMessage.MAGIC_COOKIE >>> 16);
        if (family == AddressFamily.IPV4.number() && length == 8) {
            high = 0;
            low = TransportAddress.ipv4(bytes.getInt(offset + 4) ^ StunMessage.MAGIC_COOKIE);
            return true;
        }
        if (family == AddressFamily.IPV6.number() && length == 20) {
            long mask = ((long) StunMessage.MAGIC_COOKIE << 32) | (message.transactionHigh() & 0xffff_ffffL);
            high = bytes.getLong(offset + 4) ^ mask;
            low = bytes.getLong(offset + 12) ^ message.transactionLow();
            return true;
        }
        return false;
    }

    /** Returns the high 64 bits of the address, as in {@link TransportAddress}. */
    public long high() {
        return high;
    }

    public long low() {
        return low;
    }

    public int port() {
        return port;
    }

    /** Returns the family stated in the attribute, even if an IPv6 attribute contains an IPv4-mapped address. */
    public AddressFamily family() {
        return family == 1 ? AddressFamily.IPV4 : AddressFamily.IPV6;
    }

    public TransportAddress address() {
        return new TransportAddress(high, low, port);
    }
}
