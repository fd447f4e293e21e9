package org.trestle.xmpp.component;

import java.util.function.BiConsumer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Estimates which messages a plain component has not read, because XEP-0114 has no acknowledgements. A message counts as read when the
 * component sends anything at least a tick later. Confined to the connection's event loop.
 */
final class UnreadMessageTracker {
    private static final StanzaError UNREAD = StanzaError.of(
                    StanzaError.Condition.RECIPIENT_UNAVAILABLE, "this component has stopped responding")
            .withUnknownOutcome();

    final UnconfirmedDeliveries messages = new UnconfirmedDeliveries();

    /** The stream's count of written stanzas now, at the last tick, and at the one before it. */
    private int written;

    private int atLastTick;
    private int atEarlierTick;
    private long lastTickNanos;

    UnreadMessageTracker(long nowNanos) {
        lastTickNanos = nowNanos;
    }

    void onWritten(int stanzas) {
        written = stanzas;
    }

    long lastTickNanos() {
        return lastTickNanos;
    }

    /** @param hasReceived whether the component has sent anything since the last tick */
    void tick(long nowNanos, boolean hasReceived) {
        if (hasReceived) {
            messages.confirm(atEarlierTick);
        }
        atEarlierTick = atLastTick;
        atLastTick = written;
        lastTickNanos = nowNanos;
    }

    void returnAll(BiConsumer<Stanza, StanzaError> bounces) {
        messages.drain(each -> bounces.accept(each, UNREAD));
    }
}
