package org.trestle.protocol.stanza;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/** A presence stanza (RFC 6121 4). */
public record Presence(
        Type type,
        @Nullable Jid to,
        @Nullable Jid from,
        @Nullable String id,
        @Nullable String lang,
        Payload content) implements Stanza {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    /** The presence types (RFC 6121 4.7.1). */
    public enum Type {
        /** The stanza has no {@code type} attribute, which means that the sender is available. */
        AVAILABLE,
        UNAVAILABLE,
        ERROR,
        PROBE,
        SUBSCRIBE,
        SUBSCRIBED,
        UNSUBSCRIBE,
        UNSUBSCRIBED;

        private final String text = name().toLowerCase(Locale.ROOT);

        /** Parses the {@code type} attribute. Returns null for an unknown type. */
        static @Nullable Type of(@Nullable String text) {
            if (text == null) {
                return AVAILABLE;
            }
            for (Type type : values()) {
                if (type != AVAILABLE && type.text.equals(text)) {
                    return type;
                }
            }
            return null;
        }
    }

    /** Creates a presence with these children and no ID. */
    public static Presence of(Type type, @Nullable Jid from, @Nullable Jid to, Element... content) {
        return new Presence(type, to, from, null, null, Payload.of(content));
    }

    /**
     * Returns whether this presence has a status code of XEP-0045. Status codes report events, such as a new nickname or the
     * recipient's own departure from a room, so a later presence of the same sender does not make this one obsolete.
     */
    public boolean reportsRoomEvent() {
        Element occupant = child("x", MUC_USER);
        return occupant != null && occupant.child("status", MUC_USER) != null;
    }

    /** Returns whether this is available or unavailable presence. */
    public boolean isAvailability() {
        return type == Type.AVAILABLE || type == Type.UNAVAILABLE;
    }

    @Override
    public String name() {
        return "presence";
    }

    @Override
    public @Nullable String typeText() {
        return type == Type.AVAILABLE ? null : type.text;
    }

    @Override
    public boolean isError() {
        return type == Type.ERROR;
    }

    @Override
    public Presence withFrom(@Nullable Jid from) {
        return new Presence(type, to, from, id, lang, content);
    }

    @Override
    public Presence withTo(@Nullable Jid to) {
        return new Presence(type, to, from, id, lang, content);
    }
}
