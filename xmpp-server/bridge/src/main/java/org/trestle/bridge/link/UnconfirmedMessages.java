package org.trestle.bridge.link;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Predicate;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;

/**
 * The addresses of the messages that a program has been sent, until it answers a later ping. If it hangs or exits before that, they are
 * returned to their senders. They are not passed to its successor, which a message that has crashed the program would crash too.
 */
final class UnconfirmedMessages {
    private static final StanzaError UNCONFIRMED = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "the recipient's program has stopped before it confirmed this message; " + StanzaError.UNKNOWN_OUTCOME);

    private record Entry(long nextPing, Message withoutContent) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private long bytes;

    /** The number of messages that were forgotten for lack of memory, and the ping that confirms the last of them. */
    private int forgotten;

    private long forgottenUntilPing;

    /** Records a stanza if it is a message that may get an error. A room would take an error for the departure of its occupant. */
    void add(Stanza stanza, long nextPing, int maxBytes) {
        if (!(stanza instanceof Message message)
                || message.isError()
                || message.type() == Message.Type.HEADLINE
                || (message.type() == Message.Type.GROUPCHAT && message.to() instanceof FullJid)
                || message.from() == null
                || message.from() instanceof DomainJid) {
            return;
        }
        Message kept = new Message(message.type(), message.to(), message.from(), message.id(), null, Payload.EMPTY);
        entries.add(new Entry(nextPing, kept));
        bytes += kept.footprint();
        while (bytes > maxBytes) {
            forgottenUntilPing = remove().nextPing;
            forgotten++;
        }
    }

    void confirm(long ping) {
        while (!entries.isEmpty() && entries.element().nextPing <= ping) {
            remove();
        }
        forgotten = ping >= forgottenUntilPing ? 0 : forgotten;
    }

    private Entry remove() {
        Entry oldest = entries.remove();
        bytes -= oldest.withoutContent.footprint();
        return oldest;
    }

    int size() {
        return entries.size() + forgotten;
    }

    /**
     * Sends an error for each message, and returns how many were accepted.
     *
     * @param address the program's domain or full JID
     */
    int returnAll(Jid address, Predicate<Stanza> link) {
        int returned = 0;
        while (!entries.isEmpty()) {
            Stanza error = Objects.requireNonNull(UNCONFIRMED.error(remove().withoutContent));
            returned += link.test(address instanceof FullJid ? error.withFrom(address) : error) ? 1 : 0;
        }
        forgotten = 0;
        return returned;
    }
}
