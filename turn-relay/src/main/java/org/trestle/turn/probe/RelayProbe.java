package org.trestle.turn.probe;

import java.io.IOException;
import java.security.SecureRandom;
import org.trestle.base.address.TransportAddress;

/**
 * Creates allocations on two relays (or two on one relay), installs permissions for each other, and sends a packet in
 * both directions. This takes a few milliseconds normally and a few seconds if packets are lost. Blocking.
 */
public final class RelayProbe {
    private static final int PACKETS = 5;
    private static final int WAIT_MILLIS = 400;
    private static final int PAYLOAD_BYTES = 32;

    private final ProbeLogin login;
    private final SecureRandom random;
    private final int timeoutFactor;

    public RelayProbe(ProbeLogin login, SecureRandom random) {
        this(login, random, 1);
    }

    /** @param timeoutFactor the factor by which all timeouts are multiplied */
    public RelayProbe(ProbeLogin login, SecureRandom random, int timeoutFactor) {
        this.login = login;
        this.random = random;
        this.timeoutFactor = timeoutFactor;
    }

    /** Runs the probe once. */
    public RelayProbeResult run(ProbeTarget first, ProbeTarget second) {
        try (ProbeClient one = new ProbeClient(first, login, random, timeoutFactor);
                ProbeClient other = new ProbeClient(second, login, random, timeoutFactor)) {
            TransportAddress firstRelayed = one.allocate();
            TransportAddress secondRelayed = other.allocate();
            one.permit(secondRelayed);
            other.permit(firstRelayed);
            byte[] data = new byte[PAYLOAD_BYTES];
            random.nextBytes(data);
            long startNanos = System.nanoTime();
            if (!delivers(one, secondRelayed, other, data)) {
                return RelayProbeResult.nothing("nothing arrived: packets from the relayed address " + firstRelayed
                        + " of " + first + " do not reach " + secondRelayed + " of " + second
                        + ": does a firewall drop UDP to or from the relayed ports?");
            }
            random.nextBytes(data);
            if (!delivers(other, firstRelayed, one, data)) {
                return RelayProbeResult.lost(
                        "reply lost: packets go from " + firstRelayed + " of " + first + " to " + secondRelayed + " of "
                                + second + ", but none comes back: does a firewall drop UDP from the relayed ports of "
                                + second.name() + " or to those of " + first.name()
                                + ", or is the public address of " + first.name() + " wrong (\"turn public-ip\")?");
            }
            long millis = (System.nanoTime() - startNanos) / 1_000_000;
            return RelayProbeResult.relayed(
                    "relayed: " + first + " with " + firstRelayed + ", " + second + " with " + secondRelayed
                            + ", there and back in " + millis + " ms",
                    millis);
        } catch (ProbeClient.ProbeFailedException stopped) {
            return stopped.verdict();
        } catch (IOException closing) {
            return RelayProbeResult.nothing("nothing arrived: " + closing.getMessage());
        }
    }

    /**
     * Returns whether the data reaches the other client. Sends several packets because individual packets may be lost.
     */
    private boolean delivers(ProbeClient from, TransportAddress peer, ProbeClient to, byte[] data)
            throws ProbeClient.ProbeFailedException {
        for (int i = 0; i < PACKETS; i++) {
            from.send(peer, data);
            if (to.receives(data, WAIT_MILLIS * timeoutFactor)) {
                return true;
            }
        }
        return false;
    }
}
