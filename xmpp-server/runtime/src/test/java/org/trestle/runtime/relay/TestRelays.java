package org.trestle.runtime.relay;

import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.relay.TurnConfig.PortRange;

/** Creates relay announcements for tests. */
public final class TestRelays {
    public static final PortRange PORTS = new PortRange(24000, 29999);

    private TestRelays() {}

    /** Returns an announcement without a shared port or names. */
    public static AdvertisedRelayStatus relay(
            NodeId node, String host, int port, int tlsPort, boolean taking, int load) {
        return relay(node, host, port, tlsPort, 0, taking, load);
    }

    /** Returns an announcement without names. */
    public static AdvertisedRelayStatus relay(
            NodeId node, String host, int port, int tlsPort, int sharedPort, boolean taking, int load) {
        return new AdvertisedRelayStatus(node, host, port, tlsPort, sharedPort, taking, PORTS, "", "", load, "", "");
    }
}
