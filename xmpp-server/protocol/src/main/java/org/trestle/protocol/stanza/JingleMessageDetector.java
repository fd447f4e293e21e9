package org.trestle.protocol.stanza;

import java.util.List;

/** Recognizes the messages with which clients propose, answer and end calls (XEP-0353). */
public final class JingleMessageDetector {
    /** The namespace without its version. */
    private static final String NAMESPACE_PREFIX = "urn:xmpp:jingle-message:";

    private static final ElementFilter CANDIDATES = new ElementFilter(
            List.of("propose", "retract", "ringing", "accept", "proceed", "reject", "finish"),
            element -> isNamespace(element.namespace()));

    private JingleMessageDetector() {}

    public static boolean isNamespace(String namespace) {
        return namespace.startsWith(NAMESPACE_PREFIX);
    }

    /** Returns whether the message proposes a call. */
    public static boolean isProposal(Message message) {
        return CANDIDATES.isIn(message.content())
                && message.children().stream()
                        .anyMatch(child -> child.name().equals("propose") && isNamespace(child.namespace()));
    }

    /**
     * Returns whether the message has a XEP-0353 element as a child. A quick scan of the element names avoids parsing
     * most other messages.
     */
    public static boolean isIn(Message message) {
        return CANDIDATES.isIn(message.content())
                && message.children().stream().anyMatch(child -> isNamespace(child.namespace()));
    }
}
