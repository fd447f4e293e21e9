package org.trestle.xmpp.sm;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.ChatStates;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.xml.Element;

/** Finds the queued stanzas that a sleeping client will not need when it resumes: chat states, and presence that is out of date. */
final class QueueCompaction {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    private QueueCompaction() {}

    /**
     * Returns the obsolete stanzas among the last {@code count} of a queue. Bit 0 stands for the newest stanza. A presence that
     * precedes a message of its sender is kept, because it can carry the real address of a room occupant.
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

    /** Status codes of a room report events, such as a new nickname or a removal, which a later presence does not replace. */
    private static boolean isPlainAvailability(Stanza stanza) {
        if (!(stanza instanceof Presence presence)
                || (presence.type() != Presence.Type.AVAILABLE && presence.type() != Presence.Type.UNAVAILABLE)) {
            return false;
        }
        Element occupant = presence.child("x", MUC_USER);
        return occupant == null || occupant.child("status", MUC_USER) == null;
    }
}
