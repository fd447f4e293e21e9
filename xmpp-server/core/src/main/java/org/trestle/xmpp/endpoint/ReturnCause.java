package org.trestle.xmpp.endpoint;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Names the cause of a stanza error for the operator. There is a fixed set of names, and none repeats the error's text. */
public final class ReturnCause {
    public static final String NOT_CONNECTED_TEXT = "this component is not connected to any node";
    public static final String CONNECTION_LOST_TEXT = "this component has lost its connection";
    public static final String QUEUE_FULL_TEXT = "too much is queued for the recipient";
    private static final String STOPPED_TEXT = "the server was stopped before this component had confirmed the stanza";

    /** The error for a stanza that still waits for a component when the last node stops. */
    public static final StanzaError SERVER_STOPPED =
            StanzaError.of(StanzaError.Condition.RECIPIENT_UNAVAILABLE, STOPPED_TEXT);

    /** The causes that are more exact than a condition of RFC 6120, by the beginnings of their texts. */
    private static final Map<String, String> BY_TEXT = Map.of(
            NOT_CONNECTED_TEXT,
            "not-connected",
            CONNECTION_LOST_TEXT,
            "connection-lost",
            QUEUE_FULL_TEXT,
            "queue-full");

    public static final List<String> OF_QUEUES = List.copyOf(BY_TEXT.values());

    private ReturnCause() {}

    public static String of(StanzaError.Condition condition, @Nullable String text) {
        for (Map.Entry<String, String> each : BY_TEXT.entrySet()) {
            if (text != null && text.startsWith(each.getKey())) {
                return each.getValue();
            }
        }
        return isStop(text) ? "server-stopped" : condition.elementName();
    }

    /** Returns whether a stanza is a {@link #SERVER_STOPPED} error. */
    public static boolean isOfStop(Stanza stanza) {
        Element error = stanza.isError() ? stanza.child("error", Namespaces.CLIENT) : null;
        Element text = error == null ? null : error.child("text", Namespaces.STANZA_ERRORS);
        return text != null && isStop(text.text());
    }

    private static boolean isStop(@Nullable String text) {
        return text != null && text.startsWith(STOPPED_TEXT);
    }
}
