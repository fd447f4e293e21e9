package org.trestle.net.peer;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.address.SpecialPurposeIpRanges;

/**
 * Decides whether this host may connect to an address that an untrusted party has chosen, for example through its DNS
 * records. Without this check, that party could make the host send data to services of the internal network.
 */
public final class OutboundAddressPolicy {
    /** The well-known prefix of NAT64 (RFC 6052), which is followed by an IPv4 address. */
    private static final IpNetwork NAT64 = IpNetwork.of("64:ff9b::/96");

    private OutboundAddressPolicy() {}

    /** Returns whether the address is public or belongs to one of the permitted networks. */
    public static boolean permits(InetAddress address, List<IpNetwork> permitted) {
        return isPublic(address) || isIn(address, permitted);
    }

    private static boolean isPublic(InetAddress address) {
        if (NAT64.contains(address)) {
            byte[] embedded = Arrays.copyOfRange(address.getAddress(), 12, 16);
            return isPublic(NetUtil.createInetAddressFromIpAddressString(NetUtil.bytesToIpAddress(embedded)));
        }
        return isIn(address, SpecialPurposeIpRanges.DOCUMENTATION) || !isIn(address, SpecialPurposeIpRanges.ALL);
    }

    private static boolean isIn(InetAddress address, List<IpNetwork> networks) {
        return networks.stream().anyMatch(network -> network.contains(address));
    }
}
