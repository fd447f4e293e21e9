package org.trestle.turn.credentials;

/**
 * The reason why credentials were refused. It is shown only to the operator.
 *
 * @param message one line that states the problem and the remedy; it contains no passwords or keys
 */
public record CredentialRefusal(CredentialRefusalCause cause, String message) {}
