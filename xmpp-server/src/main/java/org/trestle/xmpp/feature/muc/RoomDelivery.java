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
import org.trestle.xmpp.feature.muc.Run.Reader;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stanza.Message;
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

    /** Events of one {@link Run}: others on its loop wait for it. */
    private static final int LONGEST = 32;

    /** What one event becomes for each receiver; what is the same for all may leave out his address. */
    interface Line {
        @Nullable
        Stanza to(Occupant receiver);
    }

    /** The same for everybody, whoever he is. */
    record Alike(Message message) implements Line {
        @Override
        public Stanza to(Occupant receiver) {
            return message;
        }
    }

    /** When something is written, always behind what happened before. */
    enum When {
        NOW,
        /** With the next messages, where there are many readers. */
        SOON,
        /** With whoever comes next. */
        WITH_OTHERS
    }

    /** Those {@code of} a room's occupants who are connected {@code here}, and those whose sessions are {@code kept} here. */
    private record Audience(
            Collection<Occupant> of, long changes, Map<EventLoop, List<Reader>> here, List<Occupant> kept) {}

    private final Endpoints endpoints;
    private final RouteHooks hooks;
    private final RoomPace pace;

    /** Those whose readers are to be told of what this entry has brought. */
    private final Set<EventLoop> waiting = new HashSet<>();

    /** Where the log says what is being told. */
    private long entry;

    private int place;

    /** The real address of the occupant who has caused the current event; null if the room has. */
    private @Nullable Jid author;

    /** That of the event before. */
    private @Nullable Audience last;

    /** Those for that audience that may still grow. */
    private final Map<EventLoop, Run> runs = new LinkedHashMap<>();

    RoomDelivery(Endpoints endpoints, RouteHooks hooks, RoomPace pace) {
        this.endpoints = endpoints;
        this.hooks = hooks;
        this.pace = pace;
        endpoints.logOrder((loop, task) -> plan(loop, task, When.NOW));
    }

    /** The events that follow stand there in the log. */
    void entry(long version) {
        entry = version;
        place = 0;
    }

    void nextEvent() {
        place += SPACE;
        author = null;
    }

    /** Names the occupant who has caused the current event; see {@link Endpoint#tell(Stanza, long, int, Jid)}. */
    void author(@Nullable Occupant who) {
        author = who == null ? null : who.jid();
    }

    /** Nothing more comes for now. */
    void settled() {
        endRuns();
        waiting.forEach(loop -> pace.plan(loop, PERIOD));
        waiting.clear();
    }

    void all(LiveRoom live, Line line) {
        all(live, line, When.NOW);
    }

    void all(LiveRoom live, Line line, When when) {
        Audience audience = audience(live.occupants());
        audience.here.forEach((loop, readers) -> {
            if (when != When.SOON || readers.size() < MANY) {
                plan(loop, new Run(readers, hooks).add(line, entry, place, author), when);
            } else if (runs.computeIfAbsent(loop, first -> new Run(readers, hooks))
                            .add(line, entry, place, author)
                            .size()
                    == LONGEST) {
                endRun(loop);
            }
        });
        for (Occupant each : audience.kept) {
            keep(each, Run.addressed(line.to(each), each), place);
        }
    }

    @SuppressWarnings("ReferenceEquality") // a room has another collection after each change
    private Audience audience(Collection<Occupant> occupants) {
        Audience known = last;
        long changes = endpoints.changes();
        if (known != null && known.of == occupants && known.changes == changes) {
            return known;
        }
        endRuns();
        Audience found = new Audience(occupants, changes, new LinkedHashMap<>(), new ArrayList<>());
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

    /** Whether he is connected to this node, or this node goes on with his session when his own one dies. */
    boolean isTold(Occupant who) {
        return endpoints.get(who.session()) != null || endpoints.absent().keeps(who.session());
    }

    void tell(Occupant who, List<Stanza> all, When when) {

        Endpoint here = endpoints.get(who.session());
        if (here == null) {
            for (int i = 0; i < all.size(); i++) {
                keep(who, all.get(i), place + i);
            }
            return;
        }
        Run run = new Run(List.of(new Reader(who, here)), hooks);
        for (int i = 0; i < all.size(); i++) {
            Stanza stanza = all.get(i);
            run.add(to -> stanza, entry, place + i, null);
        }
        plan(here.loop(), run, when);
    }

    private void plan(EventLoop loop, Runnable task, When when) {
        endRun(loop);
        if (when == When.WITH_OTHERS) {
            pace.within(loop, CROWD_MILLIS, task);
        } else {
            pace.now(loop, task);
        }
    }

    private void endRuns() {
        List.copyOf(runs.keySet()).forEach(this::endRun);
    }

    private void endRun(EventLoop loop) {
        Run run = runs.remove(loop);
        if (run != null) {
            pace.add(loop, run, run.size());
            waiting.add(loop);
        }
    }

    private void keep(Occupant who, @Nullable Stanza stanza, int from) {
        if (stanza != null && hooks.screened(stanza, null) == null) {
            endpoints.absent().tell(who.session(), stanza, entry, from);
        }
    }
}
