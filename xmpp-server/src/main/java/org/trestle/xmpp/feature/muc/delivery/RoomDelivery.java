package org.trestle.xmpp.feature.muc.delivery;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.delivery.Run.Reader;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Passes room stanzas from the thread that applies the log to the event loops of their recipients, with one task per
 * loop. It also adds them to the session replicas for which this node is the standby.
 */
final class RoomDelivery {
    /**
     * The distance between the positions of two events in one log entry. All stanzas that one event sends to one
     * recipient fit into it.
     */
    private static final int SPACE = 1 << 16;

    /** With at least this many recipients on one loop, it pays to wait for the next message and write both together. */
    private static final int MANY = 8;

    /**
     * The milliseconds between two batched writes. This is slightly less than the interval between the log entries of a
     * large room.
     */
    private static final int PERIOD = 15;

    /** Joins of a large room arrive in bursts, so their presence waits this long and is delivered in one batch. */
    private static final int CROWD_MILLIS = 20;

    /** The maximum number of events in one {@link Run}, because other work on the loop waits for it. */
    private static final int LONGEST = 32;

    /**
     * Produces the stanza of one event for each recipient. A message that is the same for all recipients may omit the
     * {@code to} address.
     */
    interface Line {
        @Nullable
        Stanza to(Occupant receiver);
    }

    /** The same message for every recipient. */
    record Alike(Message message) implements Line {
        @Override
        public Stanza to(Occupant receiver) {
            return message;
        }
    }

    /** How long a write may be delayed. It always follows the writes of earlier events. */
    enum When {
        NOW,
        /** Batched with the next messages if there are many recipients. */
        SOON,
        /** Batched with the next joins. */
        WITH_OTHERS
    }

    /**
     * The occupants ({@code of}) that concern this node: those connected to it ({@code here}), and those whose session
     * replicas it holds ({@code kept}).
     */
    private record Audience(
            Collection<Occupant> of, long changes, Map<EventLoop, List<Reader>> here, List<Occupant> kept) {}

    private final Endpoints endpoints;
    private final RouteHooks hooks;
    private final RoomPace pace;

    /** The loops that have stanzas queued from the current log entry and have not been scheduled yet. */
    private final Set<EventLoop> waiting = new HashSet<>();

    /** The log index of the event being delivered. */
    private long entry;

    private int place;

    /** The real address of the occupant who has caused the current event; null if the room has. */
    private @Nullable Jid author;

    /** The audience of the previous event. */
    private @Nullable Audience last;

    /** The batches for that audience that can still accept events. */
    private final Map<EventLoop, Run> runs = new LinkedHashMap<>();

    RoomDelivery(Endpoints endpoints, RouteHooks hooks, RoomPace pace) {
        this.endpoints = endpoints;
        this.hooks = hooks;
        this.pace = pace;
        endpoints.logOrder((loop, task) -> plan(loop, task, When.NOW));
    }

    /** Sets the log index of the events that follow. */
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

    /** Schedules the queued batches, because no further log entries are ready to be applied. */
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

    @SuppressWarnings("ReferenceEquality") // A room replaces the collection on each change.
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

    /** Returns whether the occupant is connected to this node, or this node is the standby for its session. */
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
