package org.trestle.turn.relay;

/**
 * The result of authentication: a request was signed with a key of a known user.
 *
 * @param key the key that signed the request
 * @param sha256 whether responses are signed with MESSAGE-INTEGRITY-SHA256 (RFC 8489 section 9.2.4, last paragraph)
 */
record VerifiedCredential(RelayCredentials.KnownUser user, String keyLabel, byte[] key, boolean sha256) {
    @Override
    public String toString() {
        return "Proof[" + user.username() + ", " + keyLabel + "]";
    }
}
