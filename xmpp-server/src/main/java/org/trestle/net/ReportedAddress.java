package org.trestle.net;

import java.net.InetSocketAddress;

/** Interprets a client address that a proxy reports. */
public final class ReportedAddress {
    /** Stands for a client whose address the proxy does not report in a usable form. It has no privileges. */
    public static final InetSocketAddress UNKNOWN = new InetSocketAddress("0.0.0.0", 0);

    private ReportedAddress() {}

    /**
     * Returns the address to use for the client. A loopback address that a remote proxy reports means the proxy's own host, so it
     * must not receive the privileges of this host.
     */
    public static InetSocketAddress of(InetSocketAddress reported, InetSocketAddress proxy) {
        return reported.getAddress().isLoopbackAddress() && !proxy.getAddress().isLoopbackAddress() ? proxy : reported;
    }
}
