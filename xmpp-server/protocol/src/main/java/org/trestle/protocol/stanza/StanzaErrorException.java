package org.trestle.protocol.stanza;

/** Refuses a peer's request with a stanza error. It has no stack trace, because it does not indicate an internal error. */
public final class StanzaErrorException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient StanzaError error;

    public StanzaErrorException(StanzaError.Condition condition, String text) {
        this(StanzaError.of(condition, text));
    }

    public StanzaErrorException(StanzaError error) {
        super(error.text(), null, false, false);
        this.error = error;
    }

    public StanzaError error() {
        return error;
    }
}
