package org.trestle.turn.probe;

import java.io.IOException;
import java.security.SecureRandom;
import org.trestle.turn.stun.TransportAddress;

/**
 * Creates allocations on two relays (or two on one relay), installs permissions for each other, and sends a packet in
 * both directions. This takes a few milliseconds normally and a few seconds if packets are lost. Blocking.
 */
public final class RelayProbe {
    private static final int PACKETS = 5;
    private static final int WAIT_MILLIS = 400;
    private static final int DATA = 32;

    private final ProbeLogin login;
    private final SecureRandom random;
    private final int patience;

    public RelayProbe(ProbeLogin login, SecureRandom random) {
        this(login, random, 1);
    }

    /** @param patience the factor by which all timeouts are multiplied */
    public RelayProbe(ProbeLogin login, SecureRandom random, int patience) {
        this.login = login;
        this.random = random;
        this.patience = patience;
    }

    /** Runs the probe once. */
    public ProbeVerdict run(ProbeTarget first, ProbeTarget second) {
        try (ProbeClient one = new ProbeClient(first, login, random, patience);
                ProbeClient other = new ProbeClient(second, login, random, patience)) {
            TransportAddress here = one.allocate();
            TransportAddress there = other.allocate();
            one.permit(there);
            other.permit(here);
            byte[] data = new byte[DATA];
            random.nextBytes(data);
            long begun = System.nanoTime();
            if (!carried(one, there, other, data)) {
                return ProbeVerdict.nothing(
                        "nothing arrived: packets from the relayed address " + here + " of " + first + " do not reach "
                                + there + " of " + second + ": does a firewall drop UDP to or from the relayed ports?");
            }
            random.nextBytes(data);
            if (!carried(other, here, one, data)) {
                return ProbeVerdict.lost(
                        "reply lost: packets go from " + here + " of " + first + " to " + there + " of "
                                + second + ", but none comes back: does a firewall drop UDP from the relayed ports of "
                                + second.name() + " or to those of " + first.name()
                                + ", or is the public address of " + first.name() + " wrong (\"turn public-ip\")?");
            }
            long millis = (System.nanoTime() - begun) / 1_000_000;
            return ProbeVerdict.relayed(
                    "relayed: " + first + " with " + here + ", " + second + " with " + there + ", there and back in "
                            + millis + " ms",
                    millis);
        } catch (ProbeClient.Stopped stopped) {
            return stopped.verdict();
        } catch (IOException closing) {
            return ProbeVerdict.nothing("nothing arrived: " + closing.getMessage());
        }
    }

    /**
     * Returns whether the data reaches the other client. Sends several packets because individual packets may be lost.
     */
    private boolean carried(ProbeClient from, TransportAddress peer, ProbeClient to, byte[] data)
            throws ProbeClient.Stopped {
        for (int i = 0; i < PACKETS; i++) {
            from.send(peer, data);
            if (to.hears(data, WAIT_MILLIS * patience)) {
                return true;
            }
        }
        return false;
    }
}
