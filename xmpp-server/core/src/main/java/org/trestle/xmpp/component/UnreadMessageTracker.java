package org.trestle.xmpp.component;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Estimates which messages a plain component has not read, because XEP-0114 has no acknowledgements. A message counts as read when the
 * component sends anything at least a tick later. Confined to the connection's event loop.
 */
final class UnreadMessageTracker {
    static final StanzaError UNREAD = StanzaError.of(
                    StanzaError.Condition.RECIPIENT_UNAVAILABLE, "this component has stopped responding")
            .withUnknownOutcome();

    final UnconfirmedDeliveries messages = new UnconfirmedDeliveries();

    /** The stream's count of written stanzas now, at the last tick, and at the one before it. */
    private int written;

    private int atLastTick;
    private int atEarlierTick;
    private long lastTickNanos;

    /** The ID of the ping whose answer proves that everything before it was read, or null. */
    private @Nullable String awaitedPing;

    private int receivedSincePing;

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

    void awaitAnswerTo(String ping) {
        awaitedPing = ping;
    }

    boolean awaitsAnswer() {
        return awaitedPing != null;
    }

    void onReceived(Stanza stanza) {
        if (awaitedPing != null) {
            receivedSincePing++;
            if (stanza instanceof Iq answer
                    && !answer.isRequest()
                    && answer.id().equals(awaitedPing)) {
                awaitedPing = null;
                messages.confirm(written);
            }
        }
    }

    /** Returns a value that changes while the component works towards the awaited ping. */
    int progress() {
        return written + receivedSincePing;
    }
}
