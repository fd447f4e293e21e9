package org.trestle.feature.muc.delivery;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.route.RouteHooks;

/**
 * A batch of consecutive room events for the same recipients on one event loop. All events are written to one recipient
 * before moving on to the next recipient, which keeps each connection's data in the CPU cache. The batch is filled on
 * the thread that applies the log, and then run on the event loop.
 */
final class DeliveryBatch implements LogDeliveryQueue.OpenBatch {
    private static final Logger LOG = LoggerFactory.getLogger(DeliveryBatch.class);

    record Recipient(Occupant occupant, Endpoint endpoint) {}

    /**
     * One room event in the batch.
     *
     * @param stanzas either a single stanza for all recipients, or one element per recipient, which is null if that
     *     recipient gets nothing
     */
    private record Event(
            @Nullable Stanza[] stanzas,
            LogPosition position,
            @Nullable Jid author) {
        @Nullable
        Stanza to(int recipient) {
            return stanzas[stanzas.length == 1 ? 0 : recipient];
        }
    }

    private final List<Recipient> recipients;
    private final RouteHooks hooks;
    private final List<Event> events = new ArrayList<>();

    DeliveryBatch(List<Recipient> recipients, RouteHooks hooks) {
        this.recipients = recipients;
        this.hooks = hooks;
    }

    /** Adds an event. Its stanzas are built now, while the room's state matches this position in the log. */
    DeliveryBatch add(RoomDelivery.StanzaFactory factory, long entry, int position, @Nullable Jid author) {
        Stanza[] stanzas = new Stanza[factory instanceof RoomDelivery.SharedMessage ? 1 : recipients.size()];
        for (int i = 0; i < stanzas.length; i++) {
            stanzas[i] = factory.to(recipients.get(i).occupant);
        }
        events.add(new Event(stanzas, new LogPosition(entry, position), author));
        return this;
    }

    /**
     * Returns the stanza with the occupant's real JID as its {@code to} address, if it is a message without one. For
     * local recipients this runs on the recipient's event loop, because an object that was built on another core causes
     * cache misses.
     */
    static @Nullable Stanza addressed(@Nullable Stanza stanza, Occupant occupant) {
        return stanza instanceof Message message && message.to() == null ? message.withTo(occupant.jid()) : stanza;
    }

    @Override
    public int size() {
        return events.size();
    }

    /** Makes the recipients' later direct stanzas wait for this batch, which the caller must queue now. */
    DeliveryBatch queued() {
        for (Recipient each : recipients) {
            each.endpoint.congestion().queued().logQueued();
        }
        return this;
    }

    @Override
    public void run() {
        for (int i = 0; i < recipients.size(); i++) {
            try {
                deliverTo(i);
            } catch (RuntimeException failure) {
                // Continue with the other recipients, whose direct stanzas would otherwise wait forever.
                LOG.error("a room stanza could not be delivered: internal error", failure);
            }
        }
    }

    private void deliverTo(int index) {
        Endpoint recipient = recipients.get(index).endpoint;
        Occupant occupant = recipients.get(index).occupant;
        try {
            for (Event event : events) {
                Stanza stanza = addressed(event.to(index), occupant);
                if (stanza != null && hooks.applyFilters(stanza, null) == null) {
                    recipient.outbox().deliverFromLog(stanza, event.position, event.author);
                }
            }
        } finally {
            recipient.congestion().queued().logDelivered();
        }
        if (events.size() >= LogDeliveryQueue.FULL_BATCH_EVENTS) {
            recipient.stream().flush(); // Flush now, so that the next recipient can reuse the buffer memory.
        }
    }
}
