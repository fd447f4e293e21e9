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
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.RemoteDomains;
import org.trestle.xmpp.feature.muc.delivery.DeliveryBatch.Recipient;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Passes room stanzas from the thread that applies the log to the event loops of their recipients, with one task per
 * loop. It also adds them to the session replicas for which this node is the standby.
 */
final class RoomDelivery {
    /**
     * Each stanza is numbered within its log entry (see {@code LogPosition}). Each event of the entry gets a range of
     * this many numbers, which is enough for all stanzas that one event sends to one recipient.
     */
    private static final int POSITIONS_PER_EVENT = 1 << 16;

    /** With at least this many recipients on one loop, it pays to wait for the next message and write both together. */
    private static final int MIN_BATCHED_RECIPIENTS = 8;

    /**
     * The milliseconds between two batched writes. This is slightly less than the interval between the log entries of a
     * large room.
     */
    private static final int BATCH_PERIOD_MILLIS = 15;

    /** Joins of a large room arrive in bursts, so their presence waits this long and is delivered in one batch. */
    private static final int JOIN_BATCH_MILLIS = 20;

    /** The maximum number of events in one {@link DeliveryBatch}, because other work on the loop waits for it. */
    private static final int MAX_BATCH_EVENTS = 32;

    /**
     * Produces the stanza of one event for each recipient. A message that is the same for all recipients may omit the
     * {@code to} address.
     */
    interface StanzaFactory {
        @Nullable
        Stanza to(Occupant receiver);
    }

    /** The same message for every recipient. */
    record SharedMessage(Message message) implements StanzaFactory {
        @Override
        public Stanza to(Occupant receiver) {
            return message;
        }
    }

    /** How long a write may be delayed. It always follows the writes of earlier events. */
    enum Urgency {
        NOW,
        /** Batched with the rest of the log entry. */
        WITH_ENTRY,
        /** Batched with the rest of the log entry, and with the next entries if there are many recipients. */
        SOON,
        /** Batched with the next joins. */
        WITH_OTHERS
    }

    /**
     * The recipients of a room's events on this node.
     *
     * @param of all occupants of the room
     * @param changes the {@link Endpoints#modificationCount} at which this value was computed
     * @param here the occupants that are connected to this node, by event loop
     * @param replicated the occupants whose session replicas this node holds, and those of other servers
     */
    private record Audience(
            Collection<Occupant> of, long changes, Map<EventLoop, List<Recipient>> here, List<Occupant> replicated) {}

    private final Endpoints endpoints;
    private final RouteHooks hooks;
    private final RoomBatcher batcher;

    /** The loops that have stanzas queued from the current log entry and have not been scheduled yet. */
    private final Set<EventLoop> waiting = new HashSet<>();

    /**
     * The loops that have presence updates or messages of small rooms queued from the current log entry. They are woken at the end of the
     * entry, so that its stanzas share one frame to the standby and one write per recipient.
     */
    private final Set<EventLoop> due = new HashSet<>();

    /** The log index of the event being delivered. */
    private long entry;

    private int position;

    /** The real address of the occupant who has caused the current event; null if the room has. */
    private @Nullable Jid author;

    /** The recipients of the previous event, which are cached for the next one. */
    private @Nullable Audience last;

    /** For each event loop, the batch for the cached recipients that can still accept events. */
    private final Map<EventLoop, DeliveryBatch> batches = new LinkedHashMap<>();

    RoomDelivery(Endpoints endpoints, RouteHooks hooks, RoomBatcher batcher) {
        this.endpoints = endpoints;
        this.hooks = hooks;
        this.batcher = batcher;
        endpoints.logOrder((loop, task) -> schedule(loop, task, Urgency.NOW));
    }

    /** Sets the log index of the events that follow. */
    void entry(long version) {
        entry = version;
        position = 0;
    }

    void nextEvent() {
        position += POSITIONS_PER_EVENT;
        author = null;
    }

    /** Names the occupant who has caused the current event; see {@link Endpoint#deliverFromLog}. */
    void author(@Nullable Occupant occupant) {
        author = occupant == null ? null : occupant.jid();
    }

    /** Schedules the queued batches, because no further log entries are ready to be applied. */
    void settled() {
        closeBatches();
        waiting.forEach(loop -> batcher.schedule(loop, BATCH_PERIOD_MILLIS));
        waiting.clear();
        due.forEach(batcher::runNow);
        due.clear();
    }

    void all(LiveRoom live, StanzaFactory factory) {
        all(live, factory, Urgency.NOW);
    }

    void all(LiveRoom live, StanzaFactory factory, Urgency urgency) {
        Audience audience = audience(live.occupants());
        audience.here.forEach((loop, recipients) -> {
            if (urgency == Urgency.NOW || urgency == Urgency.WITH_OTHERS) {
                schedule(loop, new DeliveryBatch(recipients, hooks).add(factory, entry, position, author), urgency);
            } else if (urgency == Urgency.WITH_ENTRY || recipients.size() < MIN_BATCHED_RECIPIENTS) {
                closeBatch(loop);
                batcher.add(loop, new DeliveryBatch(recipients, hooks).add(factory, entry, position, author), 0);
                due.add(loop);
            } else if (batches.computeIfAbsent(loop, first -> new DeliveryBatch(recipients, hooks))
                            .add(factory, entry, position, author)
                            .size()
                    == MAX_BATCH_EVENTS) {
                closeBatch(loop);
            }
        });
        for (Occupant each : audience.replicated) {
            addToReplica(each, DeliveryBatch.addressed(factory.to(each), each), position);
        }
    }

    @SuppressWarnings(
            "ReferenceEquality") // Comparing references is enough, because a room replaces its collection of occupants
    // on each change.
    private Audience audience(Collection<Occupant> occupants) {
        Audience known = last;
        long changes = endpoints.modificationCount();
        if (known != null && known.of == occupants && known.changes == changes) {
            return known;
        }
        closeBatches();
        Audience found = new Audience(occupants, changes, new LinkedHashMap<>(), new ArrayList<>());
        for (Occupant each : occupants) {
            Endpoint here = endpoints.get(each.session());
            if (here != null) {
                found.here
                        .computeIfAbsent(here.loop(), loop -> new ArrayList<>())
                        .add(new Recipient(each, here));
            } else if (isReplicatedHere(each)) {
                found.replicated.add(each);
            }
        }
        last = found;
        return found;
    }

    /** Returns whether the occupant is connected to this node, or this node is the standby for its session. */
    boolean isServedHere(Occupant occupant) {
        return endpoints.get(occupant.session()) != null || isReplicatedHere(occupant);
    }

    /** Every node builds the stanzas for the occupants of other servers, because any node may take over their link. */
    private boolean isReplicatedHere(Occupant occupant) {
        return RemoteDomains.isRemoteSession(occupant.session())
                || endpoints.replicas().hasReplica(occupant.session());
    }

    void send(Occupant occupant, List<Stanza> all, Urgency urgency) {

        Endpoint here = endpoints.get(occupant.session());
        if (here == null) {
            for (int i = 0; i < all.size(); i++) {
                addToReplica(occupant, all.get(i), position + i);
            }
            return;
        }
        DeliveryBatch run = new DeliveryBatch(List.of(new Recipient(occupant, here)), hooks);
        for (int i = 0; i < all.size(); i++) {
            Stanza stanza = all.get(i);
            run.add(to -> stanza, entry, position + i, null);
        }
        schedule(here.loop(), run, urgency);
    }

    private void schedule(EventLoop loop, Runnable task, Urgency urgency) {
        closeBatch(loop);
        if (urgency == Urgency.WITH_OTHERS) {
            batcher.within(loop, JOIN_BATCH_MILLIS, task);
        } else {
            batcher.now(loop, task);
        }
    }

    private void closeBatches() {
        List.copyOf(batches.keySet()).forEach(this::closeBatch);
    }

    private void closeBatch(EventLoop loop) {
        DeliveryBatch run = batches.remove(loop);
        if (run != null) {
            batcher.add(loop, run, run.size());
            waiting.add(loop);
        }
    }

    private void addToReplica(Occupant occupant, @Nullable Stanza stanza, int from) {
        if (stanza != null && RemoteDomains.isRemoteSession(occupant.session())) {
            endpoints.remoteDomains().sendFromLog(stanza, entry);
        } else if (stanza != null && hooks.applyFilters(stanza, null) == null) {
            endpoints.replicas().appendFromLog(occupant.session(), stanza, entry, from);
        }
    }
}
