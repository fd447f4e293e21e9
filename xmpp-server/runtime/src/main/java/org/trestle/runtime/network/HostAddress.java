package org.trestle.runtime.network;

import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.trestle.base.address.IpNetwork;

/**
 * An address of this host.
 *
 * @param label the name of the alias that has the address, such as {@code eth0:1}, or else the name of the interface
 */
public record HostAddress(InetAddress address, int prefixLength, Link link, String label, State state) {
    /** The state of an address (RFC 4862), from the most to the least suitable for advertising. */
    public enum State {
        PREFERRED,
        /** A privacy address (RFC 8981), which the host replaces regularly. */
        TEMPORARY,
        DEPRECATED,
        /** Duplicate address detection has not finished or has failed, so the address cannot be bound. */
        TENTATIVE
    }

    /**
     * A network interface.
     *
     * @param running whether the interface is up and has a carrier
     */
    public record Link(String name, int index, boolean running, boolean pointToPoint) {}

    public boolean isIpv4() {
        return address instanceof Inet4Address;
    }

    /**
     * Returns whether the address is marked as one that moves between hosts. An IPv4 address has a label such as {@code eth0:vip}. IPv6
     * has no labels, but keepalived adds an address with the prefix length 128 as deprecated.
     */
    public boolean isFloating() {
        return isIpv4() ? label.endsWith(":vip") : prefixLength == 128 && state == State.DEPRECATED;
    }

    public boolean isBindable() {
        return state != State.TENTATIVE;
    }

    public boolean isInSubnet(InetAddress other) {
        return IpNetwork.of(address, prefixLength).contains(other);
    }

    public String text() {
        return NetUtil.toAddressString(address);
    }

    /** Returns the address and its interface, such as "192.0.2.1 on eth0". */
    @Override
    public String toString() {
        return text() + " on " + label;
    }
}
