package org.trestle.xmpp.endpoint;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;

/** Describes a refused stanza for the operator, without its content. */
final class RefusedStanzaText {
    /** The peer chooses the recipient and the namespace, and the descriptions of all entries must fit into one response. */
    private static final int MAX_QUOTED_CHARS = 80;

    private RefusedStanzaText() {}

    static String of(Stanza stanza, StanzaError error) {
        String kind = stanza instanceof Message ? "message" : "presence";
        if (stanza instanceof Iq iq) {
            kind = iq.isRequest() ? "request " + quoted(iq.content().firstNamespace()) : "response";
        }
        return kind + " to " + quoted(stanza.to()) + (error.text() == null ? "" : ": " + error.text());
    }

    private static String quoted(@Nullable Object value) {
        return TerminalEscaper.quoted(Objects.toString(value, ""), MAX_QUOTED_CHARS);
    }
}
