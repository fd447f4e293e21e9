package org.trestle.xmpp.feature.muc.delivery;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * A batch of consecutive events for the same recipients on one event loop. All events are written to one recipient
 * before the next, while its connection is in the CPU cache. Filled on the thread that applies the log, and then run on
 * the event loop.
 */
final class Run implements Runnable {
    record Reader(Occupant who, Endpoint endpoint) {}

    /**
     * @param stanzas one stanza per recipient, with null for a recipient that gets none; or a single stanza for all
     *     recipients
     */
    private record Event(
            @Nullable Stanza[] stanzas,
            long entry,
            int place,
            @Nullable Jid author) {
        @Nullable
        Stanza to(int reader) {
            return stanzas[stanzas.length == 1 ? 0 : reader];
        }
    }

    private final List<Reader> readers;
    private final RouteHooks hooks;
    private final List<Event> events = new ArrayList<>();

    Run(List<Reader> readers, RouteHooks hooks) {
        this.readers = readers;
        this.hooks = hooks;
    }

    /** Adds an event. Its stanzas are built now, while the room's state matches this position in the log. */
    Run add(RoomDelivery.Line line, long entry, int place, @Nullable Jid author) {
        Stanza[] stanzas = new Stanza[line instanceof RoomDelivery.Alike ? 1 : readers.size()];
        for (int i = 0; i < stanzas.length; i++) {
            stanzas[i] = line.to(readers.get(i).who);
        }
        events.add(new Event(stanzas, entry, place, author));
        return this;
    }

    /**
     * Adds the recipient's address. This is done on the recipient's loop, because objects built on another core cause
     * cache misses.
     */
    static @Nullable Stanza addressed(@Nullable Stanza stanza, Occupant who) {
        return stanza instanceof Message message && message.to() == null ? message.withTo(who.jid()) : stanza;
    }

    int size() {
        return events.size();
    }

    @Override
    public void run() {
        for (int i = 0; i < readers.size(); i++) {
            Endpoint reader = readers.get(i).endpoint;
            Occupant who = readers.get(i).who;
            for (Event event : events) {
                Stanza stanza = addressed(event.to(i), who);
                if (stanza != null && hooks.screened(stanza, null) == null) {
                    reader.tell(stanza, event.entry, event.place, event.author);
                }
            }
            if (events.size() >= RoomPace.ENOUGH) {
                reader.stream().flush(); // The next recipient can then reuse the buffer.
            }
        }
    }
}
