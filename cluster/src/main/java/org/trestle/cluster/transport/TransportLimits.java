package org.trestle.cluster.transport;

import java.time.Duration;

/**
 * The limits of all queues, connections and timeouts of the transport.
 *
 * @param frameBytes the maximum frame size in both directions; a larger frame closes its link
 * @param pendingRequests unanswered requests per peer; further requests fail as unreachable
 * @param queueBytes queued bytes per link; further frames are refused
 * @param connectionsPerPeer inbound connections per peer; a new one closes the oldest
 * @param handshakes unauthenticated connections; further ones are closed
 * @param handshakeTime the time from connecting until the peer must be authenticated
 * @param redialFirst the initial reconnect delay, which doubles after each failure
 * @param redialMax the maximum reconnect delay
 * @param silence a link is closed if a request timed out and nothing was read for this long
 * @param joinFrameBytes the maximum frame size for a joining node
 * @param joinConnections concurrent connections of joining nodes
 * @param joinsPerMinute connections of joining nodes per minute
 * @param joinTime the maximum duration of a joining node's connection
 */
public record TransportLimits(
        int frameBytes,
        int pendingRequests,
        int queueBytes,
        int connectionsPerPeer,
        int handshakes,
        Duration handshakeTime,
        Duration redialFirst,
        Duration redialMax,
        Duration silence,
        int joinFrameBytes,
        int joinConnections,
        int joinsPerMinute,
        Duration joinTime) {

    /** Returns limits that suit a cluster of up to a dozen nodes with up to a hundred event loops each. */
    public static TransportLimits defaults() {
        return new TransportLimits(
                16 << 20,
                4096,
                32 << 20,
                256,
                256,
                Duration.ofSeconds(3),
                Duration.ofMillis(50),
                Duration.ofSeconds(1),
                Duration.ofSeconds(3),
                64 << 10,
                16,
                120,
                Duration.ofSeconds(30));
    }

    public TransportLimits {
        if (frameBytes < FrameWireFormat.MAX_HELLO_BYTES
                || queueBytes < frameBytes
                || joinFrameBytes < FrameWireFormat.MAX_HELLO_BYTES) {
            throw new IllegalArgumentException("a queue holds at least one frame, and a frame at least a greeting");
        }
    }
}
