package org.trestle.turn.probe;

import java.io.IOException;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * Tests one TURN server of any vendor by creating an allocation and deleting it again. It relays no data, because that
 * would need a second client or a peer. The methods block.
 */
public final class AllocationProbe {
    private static final int UNAUTHORIZED = 401;

    private final SecureRandom random;

    /**
     * The result of the probe.
     *
     * @param allocated whether the relay granted an allocation for the credentials
     * @param roundTripMillis the round-trip time of one request; -1 if the relay did not answer
     * @param mapped this host's server-reflexive address; null if the relay did not report it
     * @param code the error code with which the relay refused; 0 if it did not refuse
     * @param message a one-line description for the operator
     */
    public record Result(
            boolean allocated,
            long roundTripMillis,
            @Nullable TransportAddress mapped,
            int code,
            String message) {

        public boolean answered() {
            return roundTripMillis >= 0;
        }

        /** Returns whether the relay rejected the username and password. */
        public boolean refusesLogin() {
            return code == UNAUTHORIZED;
        }
    }

    public AllocationProbe(SecureRandom random) {
        this.random = random;
    }

    public Result run(ProbeTarget target, ProbeLogin login) {
        try (ProbeClient client = new ProbeClient(target, login, random, 1)) {
            try {
                TransportAddress relayed = client.allocate();
                return new Result(true, client.roundTripMillis(), client.mapped(), 0, target + " relays at " + relayed);
            } catch (ProbeClient.ProbeFailedException stopped) {
                RelayProbeResult verdict = stopped.verdict();
                return new Result(false, client.roundTripMillis(), null, verdict.code(), verdict.message());
            }
        } catch (ProbeClient.ProbeFailedException unreachable) {
            return new Result(false, -1, null, 0, unreachable.verdict().message());
        } catch (IOException closing) {
            return new Result(false, -1, null, 0, "the connection to " + target + " failed: " + closing.getMessage());
        }
    }
}
