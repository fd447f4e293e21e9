package org.trestle.bridge.link;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;

/**
 * The addresses of the messages that a program has been sent, until it answers a later ping. If it hangs or exits before that, they are
 * returned to their senders. They are not passed to its successor, which a message that has crashed the program would crash too. The
 * cluster is told which they are, and returns them if the connector fails.
 *
 * <p>A component that ignores pings confirms its messages by reading them from its socket, which is checked once a second for about the last
 * 1,000. That cannot be seen for a program in another network namespace, and is then assumed.
 */
final class UnconfirmedMessages {
    private static final StanzaError UNCONFIRMED = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "the recipient's program has stopped before it confirmed this message; " + StanzaError.UNKNOWN_OUTCOME);

    private record Entry(
            long nextPing, Message withoutContent, @Nullable ReceivedCount count) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private long bytes;

    /** The number of messages that were forgotten for lack of memory, and the ping that confirms the last of them. */
    private int forgotten;

    private long forgottenUntilPing;

    /** @param count that of the connection over which the stanza has just arrived, or null */
    void add(Stanza stanza, @Nullable ReceivedCount count, long nextPing, int maxBytes) {
        Message kept = ConnectorProtocol.returnable(stanza);
        if (kept == null) {
            return;
        }
        if (count != null) {
            count.awaitConfirmation();
        }
        entries.add(new Entry(nextPing, kept, count));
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
        if (oldest.count != null) {
            oldest.count.confirmOldest();
        }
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
