package org.trestle.turn.policy;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.base.address.IpNetwork;
import org.trestle.turn.relay.PeerPolicy;

/**
 * An entry of the operator's allow list: a whole network, or UDP ports of a network or address.
 *
 * @param firstPort 0 for a whole network
 */
public record AllowedPeers(IpNetwork network, int firstPort, int lastPort) {
    private static final Pattern WITH_PORTS =
            Pattern.compile("(?:(?<ipv4>[0-9./]+)|\\[(?<ipv6>[^]]*:[^]]*)]):(?<first>\\d{1,5})(?:-(?<last>\\d{1,5}))?");
    private static final int MAX_PORT = 65_535;

    /**
     * Parses {@code 10.1.0.0/16}, {@code 10.1.0.7:10000}, {@code 10.1.0.0/16:10000-20000} or {@code [fd00::7]:10000}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static AllowedPeers of(String text) {
        Matcher parts = WITH_PORTS.matcher(text);
        if (!parts.matches()) {
            // The last group of an IPv6 address cannot be told from a port.
            if (text.contains(":") && !text.contains("/")) {
                throw new IllegalArgumentException(
                        "'" + text
                                + "' is ambiguous or invalid; write a port as 10.1.0.7:10000 or [fd00::7]:10000, and a whole IPv6 address as fd00::7/128");
            }
            return new AllowedPeers(IpNetwork.of(text), 0, 0);
        }
        int first = Integer.parseInt(parts.group("first"));
        int last = parts.group("last") == null ? first : Integer.parseInt(parts.group("last"));
        if (first < 1 || last < first || last > MAX_PORT) {
            throw new IllegalArgumentException(
                    "the ports in '" + text + "' must be from 1 to 65535, the lower one first");
        }
        boolean isIpv4 = parts.group("ipv4") != null;
        String address = parts.group(isIpv4 ? "ipv4" : "ipv6");
        return new AllowedPeers(
                IpNetwork.of(address.contains("/") ? address : address + (isIpv4 ? "/32" : "/128")), first, last);
    }

    boolean hasPorts() {
        return firstPort != 0;
    }

    /** Returns whether the entry names this port of the address, or some port for {@link PeerPolicy#ANY_PORT}. */
    boolean namesPort(long high, long low, int port) {
        return hasPorts()
                && network.contains(high, low)
                && (port == PeerPolicy.ANY_PORT || (port >= firstPort && port <= lastPort));
    }
}
