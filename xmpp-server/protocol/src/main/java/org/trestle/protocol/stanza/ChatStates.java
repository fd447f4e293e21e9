package org.trestle.protocol.stanza;

import java.util.Set;
import org.trestle.protocol.xml.Element;

/** Recognizes messages that contain only chat state notifications (XEP-0085), which are not worth storing. */
public final class ChatStates {
    /** The namespace of chat states. */
    public static final String NAMESPACE = "http://jabber.org/protocol/chatstates";

    /**
     * The namespaces that are not content in themselves: chat states, stanza IDs (XEP-0359), hints (XEP-0334) and
     * delays (XEP-0203).
     */
    private static final Set<String> TRANSIENT_NAMESPACES =
            Set.of(NAMESPACE, "urn:xmpp:sid:0", "urn:xmpp:hints", "urn:xmpp:delay");

    private ChatStates() {}

    /**
     * Returns whether a message's children are only chat states and metadata, such as stanza IDs, hints, delay stamps
     * or a thread. This is also true for an empty message.
     */
    public static boolean hasNoOtherContent(Iterable<Element> content) {
        for (Element child : content) {
            if (!TRANSIENT_NAMESPACES.contains(child.namespace())
                    && !child.name().equals("thread")) {
                return false;
            }
        }
        return true;
    }
}
