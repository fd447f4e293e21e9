package org.trestle.net.port;

import java.time.Duration;
import org.trestle.net.admission.HandshakeGate;

/**
 * What connections may take that have not shown yet whose they are. Each limit has a counter in {@link PortCounters}.
 *
 * @param undecided most of them at once (10,000)
 * @param undecidedPerAddress of one IPv4 address, or one IPv6 network of 64 bits (100)
 * @param decision longest time from the connection, over the PROXY header and TLS, to the bytes that tell (10 s)
 * @param gate admits the TLS handshakes of all ports of the node
 */
public record SharedLimits(int undecided, int undecidedPerAddress, Duration decision, HandshakeGate gate) {
    public static final SharedLimits DEFAULT = new SharedLimits(10_000, 100, Duration.ofSeconds(10));

    /** Admits every TLS handshake at once. */
    public SharedLimits(int undecided, int undecidedPerAddress, Duration decision) {
        this(undecided, undecidedPerAddress, decision, HandshakeGate.unlimited());
    }

    public SharedLimits withGate(HandshakeGate shared) {
        return new SharedLimits(undecided, undecidedPerAddress, decision, shared);
    }

    public SharedLimits {
        if (undecided < 1 || undecidedPerAddress < 1 || decision.isNegative() || decision.isZero()) {
            throw new IllegalArgumentException("the limits of a shared port must be greater than nothing");
        }
    }
}
