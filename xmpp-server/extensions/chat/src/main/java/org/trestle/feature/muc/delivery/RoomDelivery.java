package org.trestle.feature.muc.delivery;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.delivery.DeliveryBatch.Recipient;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.route.RouteHooks;

/**
 * Passes room stanzas from the thread that applies the log to the event loops of their recipients, with one task per
 * loop. It also adds them to the session replicas for which this node is the standby.
 */
final class RoomDelivery {
    /**
     * The number of stanza positions that are reserved for each event of a log entry. A delivered stanza is identified
     * by its log entry and its position within that entry (see {@code LogPosition}). This number exceeds the number of
     * stanzas that one event can send to one recipient.
     */
    private static final int POSITIONS_PER_EVENT = 1 << 16;

    /**
     * If a message has at least this many recipients on one event loop, its delivery may wait for the next message, so
     * that both are sent in one write per recipient.
     */
    private static final int MIN_BATCHED_RECIPIENTS = 8;

    /**
     * The presence stanzas of a join in a large room wait up to this long before delivery. Such joins arrive in bursts,
     * so the wait lets several of them be delivered in one batch.
     */
    private static final int JOIN_BATCH_MILLIS = 20;

    /**
     * The maximum number of events in one {@link DeliveryBatch}. A batch runs as a single task, so this bounds how long
     * it blocks its event loop.
     */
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

    /**
     * How long the delivery of an event's stanzas may be delayed for batching. The stanzas are always written after
     * those of earlier events.
     */
    enum Urgency {
        NOW,
        /** The stanzas are delivered together with those of the other events in the same log entry. */
        WITH_ENTRY,
        /**
         * The stanzas are batched with the other stanzas of the same log entry. If they have many recipients, they may
         * also be batched with the stanzas of the next log entries.
         */
        SOON,
        /**
         * The stanzas of a join may be delayed briefly, so that they are batched with the stanzas of subsequent joins.
         */
        WITH_OTHERS
    }

    /**
     * The recipients of a room's events on this node.
     *
     * @param of all occupants of the room
     * @param changes the value of {@link Endpoints#modificationCount} when this record was computed, which shows
     *     whether the record is out of date
     * @param here the occupants that are connected to this node, by event loop
     * @param replicated the occupants for whose sessions this node holds a replica, and the occupants from other
     *     servers
     */
    private record Audience(
            Collection<Occupant> of, long changes, Map<EventLoop, List<Recipient>> here, List<Occupant> replicated) {}

    private final Endpoints endpoints;
    private final RouteHooks hooks;
    private final DeliveryServices delivery;
    private final LogDeliveryQueue queue;

    /** The log index of the event being delivered. */
    private long entry;

    private int position;

    /** The real JID of the occupant who caused the current event, or null if the room itself caused it. */
    private @Nullable Jid author;

    /** The recipients of the previous event, which are cached for the next one. */
    private @Nullable Audience last;

    RoomDelivery(Endpoints endpoints, RouteHooks hooks, DeliveryServices delivery) {
        this.endpoints = endpoints;
        this.hooks = hooks;
        this.delivery = delivery;
        this.queue = delivery.fromLog();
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

    /** Sets the occupant who caused the current event; see {@code Outbox.deliverFromLog}. */
    void author(@Nullable Occupant occupant) {
        author = occupant == null ? null : occupant.jid();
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
                queue.withEntry(
                        loop,
                        new DeliveryBatch(recipients, hooks)
                                .add(factory, entry, position, author)
                                .queued());
            } else if (openBatch(loop, recipients)
                            .add(factory, entry, position, author)
                            .size()
                    == MAX_BATCH_EVENTS) {
                queue.close(loop);
            }
        });
        for (Occupant each : audience.replicated) {
            addToReplica(each, DeliveryBatch.addressed(factory.to(each), each), position);
        }
    }

    /** Returns the loop's open batch. It has these recipients, because a change of the audience closes all batches. */
    private DeliveryBatch openBatch(EventLoop loop, List<Recipient> recipients) {
        if (queue.openBatch(loop) instanceof DeliveryBatch open) {
            return open;
        }
        DeliveryBatch batch = new DeliveryBatch(recipients, hooks);
        queue.open(loop, batch.queued());
        return batch;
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
        queue.closeAll();
        Audience found = new Audience(occupants, changes, new LinkedHashMap<>(), new ArrayList<>());
        for (Occupant each : occupants) {
            Endpoint here = endpoints.get(each.peerSession());
            if (here != null) {
                found.here
                        .computeIfAbsent(here.loop(), loop -> new ArrayList<>())
                        .add(new Recipient(each, here));
            }
            if (needsBackup(each, here)) {
                found.replicated.add(each);
            }
        }
        // A connector recognizes a stanza by its position, so all nodes must serve its addresses in the same order.
        found.replicated.sort(Comparator.comparing(each -> Occupant.sharesPeer(each.session()) ? each.session() : ""));
        last = found;
        return found;
    }

    /** Returns the endpoint through which this node serves a session, or null if another node does. */
    @Nullable
    Endpoint endpointOf(String session) {
        return delivery.connectors().endpointHere(Occupant.peerSessionOf(session));
    }

    /** Returns whether any occupant of the room {@linkplain #isServedHere is served here}. */
    boolean hasAudience(LiveRoom live) {
        Audience audience = audience(live.occupants());
        return !audience.here.isEmpty() || !audience.replicated.isEmpty();
    }

    /** Returns whether the occupant is connected to this node, or this node is the standby for its session. */
    boolean isServedHere(Occupant occupant) {
        return endpoints.get(occupant.peerSession()) != null || isReplicatedHere(occupant);
    }

    /**
     * Returns whether this node must keep a backup copy of the occupant's stanzas. This is true if it holds a replica
     * of the occupant's session. It is also true for every user of another server and every connector, because any node
     * may take over their connections.
     */
    private boolean isReplicatedHere(Occupant occupant) {
        return FederationGateway.isRemoteSession(occupant.session())
                || ConnectorSessions.isSession(occupant.session())
                || delivery.replicas().hasReplica(occupant.session());
    }

    /** @param here the occupant's endpoint on this node, which stays registered for a moment after it has moved away */
    private boolean needsBackup(Occupant occupant, @Nullable Endpoint here) {
        return here == null
                ? isReplicatedHere(occupant)
                : delivery.replicas().awaitsSnapshotAfterMove(occupant.session());
    }

    void send(Occupant occupant, List<Stanza> all, Urgency urgency) {

        Endpoint here = endpoints.get(occupant.peerSession());
        if (here == null || needsBackup(occupant, here)) {
            for (int i = 0; i < all.size(); i++) {
                addToReplica(occupant, all.get(i), position + i);
            }
        }
        if (here == null) {
            return;
        }
        DeliveryBatch run = new DeliveryBatch(List.of(new Recipient(occupant, here)), hooks);
        for (int i = 0; i < all.size(); i++) {
            Stanza stanza = all.get(i);
            run.add(to -> stanza, entry, position + i, null);
        }
        schedule(here.loop(), run, urgency);
    }

    /** Delivers a stanza that only this node knows to one of its endpoints, after the stanzas of earlier events. */
    void sendLocally(Endpoint recipient, Stanza stanza) {
        recipient.runInLogOrder(() -> recipient.deliver(stanza, null));
    }

    private void schedule(EventLoop loop, DeliveryBatch batch, Urgency urgency) {
        if (urgency == Urgency.WITH_OTHERS) {
            queue.within(loop, JOIN_BATCH_MILLIS, batch.queued());
        } else {
            queue.now(loop, batch.queued());
        }
    }

    private void addToReplica(Occupant occupant, @Nullable Stanza stanza, int from) {
        if (stanza != null && FederationGateway.isRemoteSession(occupant.session())) {
            delivery.remoteDomains().sendFromLog(stanza, entry);
        } else if (stanza != null && ConnectorSessions.isSession(occupant.session())) {
            delivery.connectors().sendFromLog(occupant.peerSession(), stanza, entry, author);
        } else if (stanza != null && hooks.applyFilters(stanza, null) == null) {
            delivery.replicas().appendFromLog(occupant.session(), stanza, entry, from, true);
        }
    }
}
