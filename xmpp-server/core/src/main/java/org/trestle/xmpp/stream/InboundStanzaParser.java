package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError.Condition;

/** Turns the top-level elements of a stream into stanzas, and answers those that are invalid. */
public final class InboundStanzaParser {
    private InboundStanzaParser() {}

    /** Parses an element that must be a stanza. If it is invalid, handles the error and returns null. */
    @Nullable
    public static Stanza read(StreamLifecycleHandler stream, StanzaReader reader, Token.Child child) {
        switch (reader.read(child)) {
            case StanzaParseResult.Valid valid -> {
                stream.count(Event.STANZA_RECEIVED);
                return valid.stanza();
            }
            case StanzaParseResult.Refused refused -> {
                stream.count(Event.STANZA_REFUSED);
                StreamListener current = stream.listener();
                if (current != null) {
                    current.answered(refused.reply());
                } else {
                    stream.answer(refused.reply());
                }
            }
            case StanzaParseResult.BadSender _ ->
                stream.close(StreamError.of(Condition.INVALID_FROM, "the attribute 'from' is not a valid JID"));
            case StanzaParseResult.Unknown _ ->
                stream.close(
                        StreamError.of(Condition.UNSUPPORTED_STANZA_TYPE, "expected a message, presence or iq stanza"));
        }
        return null;
    }
}
