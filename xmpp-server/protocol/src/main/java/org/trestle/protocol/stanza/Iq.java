package org.trestle.protocol.stanza;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * An IQ request or response (RFC 6120 8.2.3).
 *
 * @param id empty only for an invalid request without an ID and for the error response to it, which then omits the
 *     attribute
 */
public record Iq(
        Type type,
        @Nullable Jid to,
        @Nullable Jid from,
        String id,
        @Nullable String lang,
        Payload content) implements Stanza {

    /** The IQ types (RFC 6120 8.2.3). */
    public enum Type {
        GET,
        SET,
        RESULT,
        ERROR;

        private final String text = name().toLowerCase(Locale.ROOT);

        /** Parses the {@code type} attribute. Returns null for an unknown type. */
        static @Nullable Type of(@Nullable String text) {
            for (Type type : values()) {
                if (type.text.equals(text)) {
                    return type;
                }
            }
            return null;
        }
    }

    /** Creates a request. */
    public static Iq of(Type type, @Nullable Jid from, @Nullable Jid to, String id, Element... content) {
        return new Iq(type, to, from, id, null, Payload.of(content));
    }

    /** Returns the result for this request, with sender and recipient swapped. */
    public Iq result(Element... content) {
        return new Iq(Type.RESULT, from, to, id, null, Payload.of(content));
    }

    /** Whether this is a get or a set, which must be answered. */
    public boolean isRequest() {
        return type == Type.GET || type == Type.SET;
    }

    @Override
    public String name() {
        return "iq";
    }

    @Override
    public String typeText() {
        return type.text;
    }

    @Override
    public boolean isError() {
        return type == Type.ERROR;
    }

    @Override
    public Iq withFrom(@Nullable Jid from) {
        return new Iq(type, to, from, id, lang, content);
    }

    public Iq withId(String id) {
        return new Iq(type, to, from, id, lang, content);
    }

    @Override
    public Iq withTo(@Nullable Jid to) {
        return new Iq(type, to, from, id, lang, content);
    }
}
