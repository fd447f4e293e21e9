package org.trestle.net.port;

import java.time.Duration;
import org.trestle.net.admission.HandshakeGate;

/**
 * The limits for connections whose protocol has not been detected yet. Each limit has a counter in
 * {@link PortCounters}.
 *
 * @param undecided the maximum number of such connections (default 10,000)
 * @param undecidedPerAddress the maximum number per IPv4 address or IPv6 /64 network (default 100)
 * @param decision the timeout for detection, including the PROXY header and TLS (default 10 s)
 * @param gate admits the TLS handshakes of all ports of the node
 */
public record DetectionLimits(int undecided, int undecidedPerAddress, Duration decision, HandshakeGate gate) {
    public static final DetectionLimits DEFAULT = new DetectionLimits(10_000, 100, Duration.ofSeconds(10));

    /** Creates limits that admit every TLS handshake immediately. */
    public DetectionLimits(int undecided, int undecidedPerAddress, Duration decision) {
        this(undecided, undecidedPerAddress, decision, HandshakeGate.unlimited());
    }

    public DetectionLimits withGate(HandshakeGate shared) {
        return new DetectionLimits(undecided, undecidedPerAddress, decision, shared);
    }

    public DetectionLimits {
        if (undecided < 1 || undecidedPerAddress < 1 || decision.isNegative() || decision.isZero()) {
            throw new IllegalArgumentException("the limits of a shared port must be positive");
        }
    }
}
