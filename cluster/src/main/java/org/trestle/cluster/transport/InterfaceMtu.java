package org.trestle.cluster.transport;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Collections;

/** Finds the size of the largest packets that this host's network interfaces send. */
final class InterfaceMtu {
    static final int ETHERNET_BYTES = 1500;

    /** The largest jumbo frame of common switches. Only virtual interfaces claim more. */
    private static final int JUMBO_BYTES = 9216;

    private InterfaceMtu() {}

    static int largest() {
        try {
            int largest = ETHERNET_BYTES;
            for (NetworkInterface each : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                largest = each.isLoopback() ? largest : Math.max(largest, each.getMTU());
            }
            return Math.min(largest, JUMBO_BYTES);
        } catch (SocketException unknown) {
            return JUMBO_BYTES;
        }
    }
}
