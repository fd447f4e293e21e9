package org.trestle.bridge.link;

import java.util.Set;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * The reason why a stream has ended (RFC 6120 4.9).
 *
 * @param condition the name of the stream error's condition
 * @param text a description for the operator; may be empty
 */
public record StreamFailure(String condition, String text) {
    /** The conditions that concern one node, so that another node may do better. */
    private static final Set<String> TRANSIENT = Set.of(
            "connection-timeout",
            "internal-server-error",
            "remote-connection-failed",
            "reset",
            "resource-constraint",
            "see-other-host",
            "system-shutdown");

    /** Reads a stream error or a SASL failure. */
    static StreamFailure read(Element error) {
        Element condition = error.firstChild();
        Element text = condition == null ? null : error.child("text", condition.namespace());
        return new StreamFailure(
                condition == null ? "undefined-condition" : condition.name(), text == null ? "" : text.text());
    }

    boolean isTransient() {
        return TRANSIENT.contains(condition);
    }

    /** Returns whether the cluster does not accept the domain or the credentials. */
    boolean isRefusal() {
        return condition.equals("not-authorized") || condition.equals("host-unknown");
    }

    /** Returns this failure with a condition that RFC 3920 has too. Some libraries fail on any other, and do not connect again. */
    public StreamFailure withRfc3920Condition() {
        return switch (condition) {
            case "reset" -> new StreamFailure("connection-timeout", text);
            case "not-well-formed" -> new StreamFailure("bad-format", text);
            case "unsupported-feature" -> new StreamFailure("undefined-condition", text);
            default -> this;
        };
    }

    /** Returns the stream error, for a stream whose header declares the prefix {@code stream}. */
    public String xml() {
        return "<stream:error>"
                + Element.of(condition, Namespaces.STREAM_ERRORS).build()
                + (text.isEmpty()
                        ? ""
                        : Element.of("text", Namespaces.STREAM_ERRORS)
                                .text(text)
                                .build())
                + "</stream:error>";
    }

    @Override
    public String toString() {
        return text.isEmpty() ? condition : condition + ": " + text;
    }
}
