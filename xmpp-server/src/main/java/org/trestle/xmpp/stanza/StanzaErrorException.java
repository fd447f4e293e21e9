package org.trestle.xmpp.stanza;

/** Refuses a peer's request with a stanza error. It has no stack trace, because it does not indicate an internal error. */
public final class StanzaErrorException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient StanzaError error;

    public StanzaErrorException(StanzaError.Condition condition, String text) {
        super(text, null, false, false);
        this.error = StanzaError.of(condition, text);
    }

    public StanzaError error() {
        return error;
    }
}
