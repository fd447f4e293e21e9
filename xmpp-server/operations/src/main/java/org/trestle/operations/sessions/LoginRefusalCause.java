package org.trestle.operations.sessions;

/**
 * The cause and kind of a refused login.
 *
 * @param code the cause, such as {@code wrong-password}
 * @param component whether the login was on the component port
 */
public record LoginRefusalCause(String code, boolean component) {}
