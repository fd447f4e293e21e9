package org.trestle.net.port;

import java.time.Duration;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;

/**
 * The limits for connections whose protocol has not been detected yet. Each limit has a counter in
 * {@link PortCounters}.
 *
 * @param undecided the maximum number of such connections (default 10,000)
 * @param undecidedPerAddress the maximum number per IPv4 address or IPv6 /64 network (default 100)
 * @param decision the timeout for detection, including the PROXY header and TLS (default 10 s)
 * @param gate admits the TLS handshakes of all ports of the node
 */
public record ProtocolDetectionLimits(
        int undecided, int undecidedPerAddress, Duration decision, ConcurrentHandshakeLimiter gate) {
    public static final ProtocolDetectionLimits DEFAULT =
            new ProtocolDetectionLimits(10_000, 100, Duration.ofSeconds(10));

    /** Creates limits that admit every TLS handshake immediately. */
    public ProtocolDetectionLimits(int undecided, int undecidedPerAddress, Duration decision) {
        this(undecided, undecidedPerAddress, decision, ConcurrentHandshakeLimiter.unlimited());
    }

    public ProtocolDetectionLimits withGate(ConcurrentHandshakeLimiter shared) {
        return new ProtocolDetectionLimits(undecided, undecidedPerAddress, decision, shared);
    }

    public ProtocolDetectionLimits {
        if (undecided < 1 || undecidedPerAddress < 1 || decision.isNegative() || decision.isZero()) {
            throw new IllegalArgumentException("the limits of a shared port must be positive");
        }
    }
}
