package org.trestle.protocol.stanza;

import org.jspecify.annotations.Nullable;

/** The result of parsing a first-level element as a stanza. */
public sealed interface StanzaParseResult {

    /** A valid stanza. */
    record Valid(Stanza stanza) implements StanzaParseResult {}

    /**
     * A stanza that cannot be processed.
     *
     * @param reply the error to return on the same stream, or null if none must be sent
     */
    record Refused(@Nullable Stanza reply) implements StanzaParseResult {}

    /**
     * The {@code from} attribute is not a valid JID, so the stream is closed with {@code invalid-from} (RFC 6120
     * 4.9.3.9).
     */
    record BadSender() implements StanzaParseResult {}

    /**
     * The element is not a stanza, so the stream is closed with {@code unsupported-stanza-type} (RFC 6120 4.9.3.24).
     */
    record Unknown() implements StanzaParseResult {}
}
