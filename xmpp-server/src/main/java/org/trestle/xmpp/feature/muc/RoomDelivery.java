package org.trestle.xmpp.feature.muc;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Brings the stanzas of rooms from the thread that applies the log to the loops of their readers, one task for each loop, and to the
 * copies of sessions with which this node goes on when theirs dies.
 */
final class RoomDelivery {
    /** Places between the first words of two events of one entry: what one event says to one of them fits in between. */
    private static final int SPACE = 1 << 16;

    /** So many readers on one loop make it worth to wait for the next message. */
    private static final int MANY = 8;

    /** Milliseconds from one time that they are written to until the next: a little less than from one entry of a crowd to the next. */
    private static final int PERIOD = 15;

    /** In a crowd others come at the same time: all are told of them together. */
    private static final int CROWD_MILLIS = 20;

    /** What one event becomes for each receiver. */
    interface Line {
        @Nullable
        Stanza to(Occupant receiver);
    }

    /** When something is written, always behind what happened before. */
    enum When {
        NOW,
        /** With the next messages, where there are many readers. */
        SOON,
        /** With whoever comes next. */
        WITH_OTHERS
    }

    private record Reader(Occupant who, Endpoint endpoint) {}

    /** Those {@code of} a room's occupants who are connected {@code here}, and those whose sessions are {@code kept} here. */
    private record Audience(Collection<Occupant> of, Map<EventLoop, List<Reader>> here, List<Occupant> kept) {}

    private final Endpoints endpoints;
    private final RouteHooks hooks;
    private final RoomPace pace;

    /** Those whose readers are to be told of what this entry has brought. */
    private final Set<EventLoop> waiting = new HashSet<>();

    /** Where the log says what is being told. */
    private long entry;

    private int place;

    /** That of the event before, while the log has brought nothing else since. */
    private @Nullable Audience last;

    RoomDelivery(Endpoints endpoints, RouteHooks hooks, RoomPace pace) {
        this.endpoints = endpoints;
        this.hooks = hooks;
        this.pace = pace;
    }

    /** The events that follow stand there in the log. */
    void entry(long version) {
        if (version != entry + 1) {
            last = null; // a session may have moved in between
        }
        entry = version;
        place = 0;
    }

    void nextEvent() {
        place += SPACE;
    }

    /** Nothing more comes for now. */
    void settled() {
        last = null;
        waiting.forEach(loop -> pace.plan(loop, PERIOD));
        waiting.clear();
    }

    void all(LiveRoom live, Line line) {
        all(live, line, When.NOW);
    }

    void all(LiveRoom live, Line line, When when) {
        Audience audience = audience(live.occupants());
        audience.here.forEach((loop, readers) ->
                plan(loop, task(readers, line), when == When.SOON && readers.size() < MANY ? When.NOW : when));
        for (Occupant each : audience.kept) {
            keep(each, line.to(each), place);
        }
    }

    @SuppressWarnings("ReferenceEquality") // a room has another collection after each change
    private Audience audience(Collection<Occupant> occupants) {
        Audience known = last;
        if (known != null && known.of == occupants) {
            return known;
        }
        Audience found = new Audience(occupants, new LinkedHashMap<>(), new ArrayList<>());
        for (Occupant each : occupants) {
            Endpoint here = endpoints.get(each.session());
            if (here != null) {
                found.here
                        .computeIfAbsent(here.loop(), loop -> new ArrayList<>())
                        .add(new Reader(each, here));
            } else if (endpoints.absent().keeps(each.session())) {
                found.kept.add(each);
            }
        }
        last = found;
        return found;
    }

    /** Who gets what is decided now, while the room is as the log says. */
    private Runnable task(List<Reader> readers, Line line) {
        long at = entry;
        int from = place;
        Stanza[] stanzas = new Stanza[readers.size()];
        for (int i = 0; i < stanzas.length; i++) {
            stanzas[i] = line.to(readers.get(i).who);
        }
        return () -> {
            for (int i = 0; i < stanzas.length; i++) {
                give(readers.get(i).endpoint, stanzas[i], at, from);
            }
        };
    }

    /** Whether he is connected to this node, or this node goes on with his session when his own one dies. */
    boolean isTold(Occupant who) {
        return endpoints.get(who.session()) != null || endpoints.absent().keeps(who.session());
    }

    void tell(Occupant who, List<Stanza> all, When when) {
        long at = entry;
        int from = place;
        Endpoint here = endpoints.get(who.session());
        if (here == null) {
            for (int i = 0; i < all.size(); i++) {
                keep(who, all.get(i), from + i);
            }
            return;
        }
        Runnable task = () -> {
            for (int i = 0; i < all.size(); i++) {
                give(here, all.get(i), at, from + i);
            }
        };
        plan(here.loop(), task, when);
    }

    private void plan(EventLoop loop, Runnable task, When when) {
        switch (when) {
            case NOW -> pace.now(loop, task);
            case SOON -> {
                pace.add(loop, task);
                waiting.add(loop);
            }
            case WITH_OTHERS -> pace.within(loop, CROWD_MILLIS, task);
        }
    }

    private void give(Endpoint endpoint, @Nullable Stanza stanza, long at, int from) {
        if (stanza != null && hooks.screened(stanza, null) == null) {
            endpoint.tell(stanza, at, from);
        }
    }

    private void keep(Occupant who, @Nullable Stanza stanza, int from) {
        if (stanza != null && hooks.screened(stanza, null) == null) {
            endpoints.absent().tell(who.session(), stanza, entry, from);
        }
    }
}
