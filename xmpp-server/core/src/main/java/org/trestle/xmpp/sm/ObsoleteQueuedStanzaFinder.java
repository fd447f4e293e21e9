package org.trestle.xmpp.sm;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.ChatStates;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Finds the stanzas in the queue of a disconnected session that its client will not need when it resumes: chat states,
 * and presence that is out of date.
 */
final class ObsoleteQueuedStanzaFinder {
    private ObsoleteQueuedStanzaFinder() {}

    /**
     * Returns which of the last {@code count} stanzas of a queue are obsolete, as a bit set in which bit 0 is the
     * newest stanza. A presence is not obsolete if a message from the same sender follows it. The client may need that
     * presence to learn the real JID of the room occupant who sent the message.
     */
    static BitSet obsolete(List<UnacknowledgedQueue.SentStanza> queue, int count) {
        BitSet obsolete = new BitSet();
        Set<Jid> withLaterPresence = new HashSet<>();
        for (int age = 0; age < count; age++) {
            Stanza stanza = queue.get(queue.size() - 1 - age).stanza();
            Jid from = stanza.from();
            if (stanza instanceof Message message && isChatState(message)) {
                obsolete.set(age);
            } else if (from != null && isPlainAvailability(stanza)) {
                obsolete.set(age, !withLaterPresence.add(from));
            } else if (from != null) {
                withLaterPresence.remove(from);
            }
        }
        return obsolete;
    }

    private static boolean isChatState(Message message) {
        List<Element> children = message.children();
        return !message.isError()
                && children.stream().anyMatch(child -> child.namespace().equals(ChatStates.NAMESPACE))
                && ChatStates.hasNoOtherContent(children);
    }

    private static boolean isPlainAvailability(Stanza stanza) {
        return stanza instanceof Presence presence
                && (presence.type() == Presence.Type.AVAILABLE || presence.type() == Presence.Type.UNAVAILABLE)
                && !presence.reportsRoomEvent();
    }
}
