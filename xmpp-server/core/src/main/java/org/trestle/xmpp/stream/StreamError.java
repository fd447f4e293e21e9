package org.trestle.xmpp.stream;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A stream error (RFC 6120 4.9).
 *
 * @param text an English description for the peer's operator, or null
 * @param host the redirection target; only with {@link Condition#SEE_OTHER_HOST}
 * @param application an application-specific condition (RFC 6120 4.9.4), or null
 */
public record StreamError(
        Condition condition,
        @Nullable String text,
        @Nullable String host,
        @Nullable Element application) {

    /** Refuses a login for which the node has no capacity at the moment. */
    public static final StreamError OVERLOADED =
            of(Condition.RESOURCE_CONSTRAINT, "this node is overloaded; retry later or use another node");

    /** The defined conditions (RFC 6120 4.9.3). */
    public enum Condition {
        BAD_FORMAT,
        BAD_NAMESPACE_PREFIX,
        CONFLICT,
        CONNECTION_TIMEOUT,
        HOST_GONE,
        HOST_UNKNOWN,
        IMPROPER_ADDRESSING,
        INTERNAL_SERVER_ERROR,
        INVALID_FROM,
        INVALID_NAMESPACE,
        INVALID_XML,
        NOT_AUTHORIZED,
        NOT_WELL_FORMED,
        POLICY_VIOLATION,
        REMOTE_CONNECTION_FAILED,
        RESET,
        RESOURCE_CONSTRAINT,
        RESTRICTED_XML,
        SEE_OTHER_HOST,
        SYSTEM_SHUTDOWN,
        UNDEFINED_CONDITION,
        UNSUPPORTED_ENCODING,
        UNSUPPORTED_FEATURE,
        UNSUPPORTED_STANZA_TYPE,
        UNSUPPORTED_VERSION;

        private final String element = name().toLowerCase(Locale.ROOT).replace('_', '-');

        /** Returns the name of the condition's XML element. */
        public String elementName() {
            return element;
        }
    }

    public StreamError {
        if ((host != null) != (condition == Condition.SEE_OTHER_HOST)) {
            throw new IllegalArgumentException("see-other-host requires a host, and no other condition may have one");
        }
    }

    public StreamError(Condition condition, @Nullable String text, @Nullable String host) {
        this(condition, text, host, null);
    }

    public static StreamError of(Condition condition) {
        return new StreamError(condition, null, null);
    }

    public static StreamError of(Condition condition, String text) {
        return new StreamError(condition, text, null);
    }

    /**
     * Creates an error that redirects the peer to another host.
     *
     * @param host a host name or address, followed by a colon and the port unless that is the default (RFC 6120
     *     4.9.3.19)
     */
    public static StreamError seeOtherHost(String host, String text) {
        return new StreamError(Condition.SEE_OTHER_HOST, text, host);
    }

    /** Returns the {@code stream:error} element. */
    public Element element() {
        Element.Builder conditionElement = Element.of(condition.elementName(), Namespaces.STREAM_ERRORS);
        if (host != null) {
            conditionElement.text(host);
        }
        Element.Builder error = Element.of("error", Namespaces.STREAM).child(conditionElement.build());
        if (text != null) {
            error.child(Element.of("text", Namespaces.STREAM_ERRORS)
                    .attribute(new Attribute(Namespaces.XML, "lang", "en"))
                    .text(text)
                    .build());
        }
        return error.child(application).build();
    }
}
