package org.trestle.turn.relay;

import java.net.InetAddress;
import java.util.List;
import org.trestle.base.address.TransportAddress;

/**
 * A snapshot of an allocation.
 *
 * @param id an ID that is unique within this process
 * @param client the five-tuple
 * @param username the value of USERNAME
 * @param account the account to which quotas apply
 * @param keyLabel the key that authenticated the request, for example {@code epoch 7}
 * @param relayed the one or two relayed addresses advertised to the client
 * @param openedAtMillis the creation time by the wall clock
 * @param secondsLeft the remaining lifetime
 * @param peers the addresses of the unexpired permissions
 * @param counts the packets and bytes so far
 */
public record AllocationView(
        long id,
        FiveTuple client,
        String username,
        String account,
        String keyLabel,
        List<TransportAddress> relayed,
        long openedAtMillis,
        long secondsLeft,
        List<InetAddress> peers,
        Counts counts) {

    /** The packet and payload byte counts of one allocation. Dropped packets are not included in the other counts. */
    public record Counts(
            long packetsToPeer, long bytesToPeer, long packetsToClient, long bytesToClient, long packetsDropped) {}
}
