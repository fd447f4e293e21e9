package org.trestle.base.address;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A network in CIDR notation (RFC 4632, RFC 4291 section 2.3). Addresses are stored in IPv6 form, IPv4 as
 * ::ffff:a.b.c.d, so that comparisons need to handle only one form.
 *
 * @param text the network in CIDR notation
 * @param prefix the prefix length within the 128-bit form
 * @param isEmpty whether this is {@code ::ffff:0:0/96}. Operators list that network to exclude IPv4 addresses in IPv6 form, and
 *     do not mean all of IPv4. No address keeps that form here, so it contains none. A longer prefix names IPv4 addresses.
 */
public record IpNetwork(String text, long high, long low, int prefix, boolean isEmpty) {
    private static final int IPV4_BITS = 96;

    public IpNetwork {
        if (prefix < 0 || prefix > 128) {
            throw new IllegalArgumentException("invalid prefix length of " + prefix + " bits");
        }
    }

    /** @param bits the prefix length as written in CIDR notation, so 0 to 32 for IPv4 */
    public static IpNetwork of(InetAddress address, int bits) {
        TransportAddress ip = TransportAddress.of(address, 0);
        int prefix = ip.isIpv4() ? bits + IPV4_BITS : bits;
        return new IpNetwork(address.getHostAddress() + "/" + bits, ip.high(), ip.low(), prefix, false);
    }

    /**
     * @param text a network such as {@code 10.0.0.0/8} or {@code fd00::/8}, or a single address; host names are not resolved
     * @throws IllegalArgumentException with a message for the operator if the text is not a network
     */
    public static IpNetwork of(String text) {
        int slash = text.indexOf('/');
        byte[] host = slash < 0 ? NetUtil.createByteArrayFromIpAddressString(text) : null;
        if (host != null && !endsWithZero(host)) {
            // The text is stored in the cluster's tables, where earlier releases require the prefix.
            return of(text + "/" + host.length * 8);
        }
        String bits = slash < 0 ? "" : text.substring(slash + 1);
        if (bits.isEmpty() || bits.length() > 3 || !bits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw new IllegalArgumentException("'" + text + "' is not a network; write it as 10.1.0.0/16 or fd00::/8");
        }
        String address = text.substring(0, slash);
        byte[] octets = NetUtil.createByteArrayFromIpAddressString(address);
        if (octets == null) {
            throw new IllegalArgumentException("'" + address + "' is not an IPv4 or IPv6 address");
        }
        int prefix = Integer.parseInt(bits);
        if (prefix > octets.length * 8) {
            throw new IllegalArgumentException(
                    "the prefix of " + address + " must be 0 to " + octets.length * 8 + ", not " + prefix);
        }
        try {
            TransportAddress ip = TransportAddress.of(InetAddress.getByAddress(octets), 0);
            return octets.length == 4
                    ? new IpNetwork(text, ip.high(), ip.low(), prefix + IPV4_BITS, false)
                    : new IpNetwork(text, ip.high(), ip.low(), prefix, ip.isIpv4() && prefix == IPV4_BITS);
        } catch (UnknownHostException impossible) {
            throw new IllegalArgumentException(text, impossible);
        }
    }

    /** Such an address is more likely a network whose prefix was forgotten, and a list of denied networks must not shrink silently. */
    private static boolean endsWithZero(byte[] address) {
        return address[address.length - 1] == 0 && (address.length == 4 || address[address.length - 2] == 0);
    }

    public boolean contains(InetAddress address) {
        TransportAddress ip = TransportAddress.of(address, 0);
        return contains(ip.high(), ip.low());
    }

    /** Returns whether this network contains an address of the same family, given in the 128-bit form. */
    public boolean contains(long otherHigh, long otherLow) {
        if (isEmpty || (prefix < IPV4_BITS && TransportAddress.isIpv4(otherHigh, otherLow))) {
            return false;
        }
        if (prefix <= 64) {
            return prefix == 0 || (high ^ otherHigh) >>> (64 - prefix) == 0;
        }
        return high == otherHigh && (prefix == 64 || (low ^ otherLow) >>> (128 - prefix) == 0);
    }

    @Override
    public String toString() {
        return text;
    }
}
