package org.trestle.turn.probe;

import org.jspecify.annotations.Nullable;

/**
 * The result of a probe.
 *
 * @param words one line for the operator that states where the probe failed and what to check
 * @param roundTripMillis the time from one client through both relays to the other and back; -1 if the packet did not
 *     return
 * @param code the error code with which a relay refused; 0 if none refused
 * @param silent the relay that did not answer at all, so that nothing was relayed; null if both answered
 */
public record ProbeVerdict(
        Outcome outcome,
        String words,
        long roundTripMillis,
        int code,
        @Nullable ProbeTarget silent) {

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

    public ProbeVerdict(Outcome outcome, String words, long roundTripMillis, int code) {
        this(outcome, words, roundTripMillis, code, null);
    }

    static ProbeVerdict relayed(String words, long millis) {
        return new ProbeVerdict(Outcome.RELAYED, words, millis, 0);
    }

    static ProbeVerdict nothing(String words) {
        return new ProbeVerdict(Outcome.NOTHING_ARRIVED, words, -1, 0);
    }

    static ProbeVerdict silent(String words, ProbeTarget silent) {
        return new ProbeVerdict(Outcome.NOTHING_ARRIVED, words, -1, 0, silent);
    }

    static ProbeVerdict refused(String words, int code) {
        return new ProbeVerdict(Outcome.REFUSED, words, -1, code);
    }

    static ProbeVerdict lost(String words) {
        return new ProbeVerdict(Outcome.REPLY_LOST, words, -1, 0);
    }
}
