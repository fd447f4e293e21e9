package org.trestle.turn.probe;

import org.jspecify.annotations.Nullable;

/**
 * The result of a probe.
 *
 * @param message one line for the operator that states where the probe failed and what to check
 * @param roundTripMillis the time from one client through both relays to the other and back; -1 if the packet did not
 *     return
 * @param code the error code with which a relay refused; 0 if none refused
 * @param unreachable the relay that did not answer at all, so that nothing was relayed; null if both answered
 */
public record RelayProbeResult(
        Outcome outcome,
        String message,
        long roundTripMillis,
        int code,
        @Nullable ProbeTarget unreachable) {

    /** The possible outcomes. */
    public enum Outcome {
        /** The packet arrived and the reply returned. */
        RELAYED,
        /** A relay did not answer, or the packet did not arrive at the relayed port. */
        NOTHING_ARRIVED,
        /** A relay refused a request. */
        REFUSED,
        /** The packet arrived, but the reply did not return. */
        REPLY_LOST
    }

    public RelayProbeResult(Outcome outcome, String message, long roundTripMillis, int code) {
        this(outcome, message, roundTripMillis, code, null);
    }

    static RelayProbeResult relayed(String message, long millis) {
        return new RelayProbeResult(Outcome.RELAYED, message, millis, 0);
    }

    static RelayProbeResult nothing(String message) {
        return new RelayProbeResult(Outcome.NOTHING_ARRIVED, message, -1, 0);
    }

    static RelayProbeResult unreachable(String message, ProbeTarget unreachable) {
        return new RelayProbeResult(Outcome.NOTHING_ARRIVED, message, -1, 0, unreachable);
    }

    static RelayProbeResult refused(String message, int code) {
        return new RelayProbeResult(Outcome.REFUSED, message, -1, code);
    }

    static RelayProbeResult lost(String message) {
        return new RelayProbeResult(Outcome.REPLY_LOST, message, -1, 0);
    }
}
