package org.trestle.turn.net;

/**
 * Limits on the resources that a hostile or broken client can use. Each limit has a counter in {@link NetCounters}.
 * Defaults are in parentheses.
 *
 * @param maxConnections the maximum number of client connections over TCP, TLS and DTLS on all event loops together
 *     (20,000)
 * @param maxConnectionsPerAddress the maximum number of connections from one IPv4 address or IPv6 /64 network (4,000);
 *     behind a proxy, the address in the PROXY header counts
 * @param handshakeSeconds the timeout for the TLS or DTLS handshake (10)
 * @param unauthenticatedSeconds how long a connection may exist without an allocation (30)
 * @param unauthenticatedFrameBytes the maximum size of a message on a connection without an allocation (4,096)
 * @param writeBufferBytes the maximum output queued for a slow client; further messages to it are dropped (262,144)
 * @param maxDtlsHandshakes the maximum number of concurrent DTLS handshakes on one event loop (256)
 * @param dtlsHellosPerSecond the number of DTLS ClientHello messages that one event loop processes per second (2,000);
 *     one network may use a quarter of this rate
 * @param maxUnauthenticated bounds the connections that have no allocation. Such a connection is closed once all event
 *     loops together have accepted this many newer ones. DTLS uses a quarter of this number, because a DTLS connection
 *     needs more memory.
 * @param bufferBytes the maximum memory for the queued output and incomplete input of all TCP and TLS connections
 *     together
 * @param maxFiles the maximum number of open files for client connections, relayed ports and peer connections together
 */
public record NetLimits(
        int maxConnections,
        int maxConnectionsPerAddress,
        int handshakeSeconds,
        int unauthenticatedSeconds,
        int unauthenticatedFrameBytes,
        int writeBufferBytes,
        int maxDtlsHandshakes,
        int dtlsHellosPerSecond,
        int maxUnauthenticated,
        long bufferBytes,
        int maxFiles) {

    public static final NetLimits DEFAULTS =
            new NetLimits(20_000, 4_000, 10, 30, 4_096, 262_144, 256, 2_000, 20_000, 1L << 30, Integer.MAX_VALUE);

    /** Returns a copy that allows {@code connections} in total and {@code perAddress} from one address. */
    public NetLimits withConnections(int connections, int perAddress) {
        return new NetLimits(
                connections,
                perAddress,
                handshakeSeconds,
                unauthenticatedSeconds,
                unauthenticatedFrameBytes,
                writeBufferBytes,
                maxDtlsHandshakes,
                dtlsHellosPerSecond,
                maxUnauthenticated,
                bufferBytes,
                maxFiles);
    }

    /**
     * Returns a copy with new values for {@code maxUnauthenticated} and {@code bufferBytes}, the two limits that depend
     * on the available memory.
     */
    public NetLimits withMemory(int maxUnauthenticated, long bufferBytes) {
        return new NetLimits(
                maxConnections,
                maxConnectionsPerAddress,
                handshakeSeconds,
                unauthenticatedSeconds,
                unauthenticatedFrameBytes,
                writeBufferBytes,
                maxDtlsHandshakes,
                dtlsHellosPerSecond,
                maxUnauthenticated,
                bufferBytes,
                maxFiles);
    }

    /**
     * Returns a copy that fits into this number of open files. Connections get at most half, because each needs another file for
     * its relayed port or its peer.
     */
    public NetLimits withFiles(int files) {
        return new NetLimits(
                Math.min(maxConnections, files / 2),
                maxConnectionsPerAddress,
                handshakeSeconds,
                unauthenticatedSeconds,
                unauthenticatedFrameBytes,
                writeBufferBytes,
                maxDtlsHandshakes,
                dtlsHellosPerSecond,
                Math.min(maxUnauthenticated, files / 8),
                bufferBytes,
                files);
    }

    public NetLimits {
        positive("connections", maxConnections);
        positive("connections per address", maxConnectionsPerAddress);
        positive("seconds for a handshake", handshakeSeconds);
        positive("seconds without an allocation", unauthenticatedSeconds);
        positive("bytes of a message without an allocation", unauthenticatedFrameBytes);
        positive("connections without an allocation", maxUnauthenticated);
        positive("bytes of buffers", bufferBytes);
        positive("DTLS handshakes", maxDtlsHandshakes);
        positive("DTLS ClientHello messages per second", dtlsHellosPerSecond);
        if (writeBufferBytes < 65_560) {
            throw new IllegalArgumentException("the write buffer per client is " + writeBufferBytes
                    + " bytes, but one message can have 65,555: choose at least 65,560");
        }
    }

    private static void positive(String name, long value) {
        if (value < 1) {
            throw new IllegalArgumentException("the number of " + name + " must be at least 1, not " + value);
        }
    }
}
