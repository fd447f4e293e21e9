package org.trestle.protocol.stanza;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A stanza error (RFC 6120 8.3).
 *
 * @param type how the sender can react
 * @param text a human-readable English description, or null
 * @param application an application-specific condition (RFC 6120 8.3.4), or null
 */
public record StanzaError(
        Type type,
        Condition condition,
        @Nullable String text,
        @Nullable Element application,
        List<Element> extensions) {

    /** Ends the text of an error whose stanza may have arrived nevertheless. */
    public static final String UNKNOWN_OUTCOME = "this stanza may or may not have been delivered";

    public StanzaError {
        extensions = List.copyOf(extensions);
    }

    public StanzaError(Type type, Condition condition, @Nullable String text, @Nullable Element application) {
        this(type, condition, text, application, List.of());
    }

    /** The error types (RFC 6120 8.3.2). */
    public enum Type {
        AUTH,
        CANCEL,
        CONTINUE,
        MODIFY,
        WAIT
    }

    /** The defined conditions (RFC 6120 8.3.3), each with its usual type. */
    public enum Condition {
        BAD_REQUEST(Type.MODIFY),
        CONFLICT(Type.CANCEL),
        FEATURE_NOT_IMPLEMENTED(Type.CANCEL),
        FORBIDDEN(Type.AUTH),
        GONE(Type.CANCEL),
        INTERNAL_SERVER_ERROR(Type.CANCEL),
        ITEM_NOT_FOUND(Type.CANCEL),
        JID_MALFORMED(Type.MODIFY),
        NOT_ACCEPTABLE(Type.MODIFY),
        NOT_ALLOWED(Type.CANCEL),
        NOT_AUTHORIZED(Type.AUTH),
        POLICY_VIOLATION(Type.MODIFY),
        RECIPIENT_UNAVAILABLE(Type.WAIT),
        REDIRECT(Type.MODIFY),
        REGISTRATION_REQUIRED(Type.AUTH),
        REMOTE_SERVER_NOT_FOUND(Type.CANCEL),
        REMOTE_SERVER_TIMEOUT(Type.WAIT),
        RESOURCE_CONSTRAINT(Type.WAIT),
        SERVICE_UNAVAILABLE(Type.CANCEL),
        SUBSCRIPTION_REQUIRED(Type.AUTH),
        UNDEFINED_CONDITION(Type.CANCEL),
        UNEXPECTED_REQUEST(Type.WAIT);

        private final Type usual;
        private final String element = name().toLowerCase(Locale.ROOT).replace('_', '-');

        Condition(Type usual) {
            this.usual = usual;
        }

        /** Returns the name of the condition's XML element. */
        public String elementName() {
            return element;
        }
    }

    /** Creates an error with the condition's usual type and no text. */
    public static StanzaError of(Condition condition) {
        return new StanzaError(condition.usual, condition, null, null);
    }

    /** Creates an error with the condition's usual type. */
    public static StanzaError of(Condition condition, String text) {
        return new StanzaError(condition.usual, condition, text, null);
    }

    /**
     * Returns the error reply to a stanza, with sender and recipient swapped and without the original payload. Returns
     * null for errors and IQ results, which are never answered (RFC 6120 8.3.1).
     */
    public @Nullable Stanza error(Stanza stanza) {
        if (stanza.isError()) {
            return null;
        }
        Payload content = Payload.of(element());
        if (stanza instanceof Iq iq) {
            return iq.isRequest() ? new Iq(Iq.Type.ERROR, iq.from(), iq.to(), iq.id(), null, content) : null;
        }
        if (stanza instanceof Message message) {
            return new Message(Message.Type.ERROR, message.from(), message.to(), message.id(), null, content);
        }
        return new Presence(Presence.Type.ERROR, stanza.from(), stanza.to(), stanza.id(), null, content);
    }

    /** Returns this error for a stanza of which another copy may have arrived. */
    public StanzaError withUnknownOutcome() {
        return reportsUnknownOutcome(text)
                ? this
                : new StanzaError(
                        type, condition, (text == null ? "" : text + "; ") + UNKNOWN_OUTCOME, application, extensions);
    }

    /** Returns whether this is the text of an error {@linkplain #withUnknownOutcome with an unknown outcome}. */
    public static boolean reportsUnknownOutcome(@Nullable String text) {
        return text != null && text.endsWith(UNKNOWN_OUTCOME);
    }

    /** Returns the {@code error} element in {@code jabber:client}. */
    public Element element() {
        Element.Builder error = Element.of("error", Namespaces.CLIENT)
                .attribute("type", type.name().toLowerCase(Locale.ROOT))
                .child(Element.of(condition.elementName(), Namespaces.STANZA_ERRORS)
                        .build());
        if (text != null) {
            error.child(Element.of("text", Namespaces.STANZA_ERRORS)
                    .attribute(new Attribute(Namespaces.XML, "lang", "en"))
                    .text(text)
                    .build());
        }
        error.child(application);
        extensions.forEach(error::child);
        return error.build();
    }
}
