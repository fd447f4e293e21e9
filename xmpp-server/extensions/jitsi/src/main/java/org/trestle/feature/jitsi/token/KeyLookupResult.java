package org.trestle.feature.jitsi.token;

/**
 * The result of looking up the keys at one URL. The reason for a failure is shown to unauthenticated clients, so it
 * must not contain the URL.
 */
sealed interface KeyLookupResult {
    record Found(SigningKeys keys) implements KeyLookupResult {}

    /** The server has answered that there is nothing at the URL. */
    record Absent(int status) implements KeyLookupResult {}

    /** The server did not answer, or its answer is unusable. The key may still exist. */
    record Failed(String reason) implements KeyLookupResult {}
}
