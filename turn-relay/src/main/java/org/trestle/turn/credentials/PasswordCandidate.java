package org.trestle.turn.credentials;

import org.jspecify.annotations.Nullable;

/**
 * A possible password for a username, to be checked against a request's MESSAGE-INTEGRITY.
 *
 * @param refusal the reason to refuse the request even if this password matches; null to accept it
 * @param epoch the sequence number of the shared key from which the password is derived; 0 for a static user
 */
public record PasswordCandidate(String password, @Nullable CredentialRefusal refusal, int epoch) {
    @Override
    public String toString() {
        return "PasswordCandidate[epoch=" + epoch + ", refusal=" + refusal + "]";
    }
}
