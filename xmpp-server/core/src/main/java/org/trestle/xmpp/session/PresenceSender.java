package org.trestle.xmpp.session;

/**
 * A sender whose available presence the client has received. {@code session} is empty if the sender is not a client
 * session.
 */
public record PresenceSender(String jid, String session) {}
