package org.trestle.auth.sasl;

import java.util.concurrent.CompletionStage;
import org.trestle.auth.attempts.LoginRefusal;

/**
 * One authentication attempt of one client. Calls are sequential: the next response may be passed only after the
 * previous stage has completed. A stage never fails and may complete on another thread.
 */
@FunctionalInterface
public interface SaslExchange {

    /**
     * Handles the client's next response, already decoded from base64.
     *
     * @param response in the first call, the initial response, which is empty if it was missing or {@code =}
     */
    CompletionStage<SaslStep> respond(byte[] response);

    /** Starts without an initial response, for mechanisms that distinguish this from an empty one. */
    default CompletionStage<SaslStep> begin() {
        return respond(new byte[0]);
    }

    /** Returns the report for the operator if the client never answers the latest challenge. */
    default SaslStep.Failure abandoned() {
        return new SaslStep.Failure(LoginRefusal.ABANDONED, "the client did not answer the challenge");
    }
}
