package org.trestle.feature.muc.maintenance;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Tells a plain component (XEP-0114) that it has left a room together with a connection. A component's address outlasts
 * its connections, so it may not expect that. Every node derives the removals from the log, and the node of the
 * component's next connection reports them with status 333 of XEP-0045. Thread-safe.
 */
final class ComponentRemovalNotifier implements RoomListener {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentRemovalNotifier.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /** A component that joins by itself whenever it connects gets this time to do so, and is then told nothing. */
    private static final int NOTICE_DELAY_TICKS = 2;

    /** A connection that fails within this time may have lost the notice, so the next one gets it again. */
    private static final int CONNECTED_RETENTION_TICKS = 30;

    private static final int ABSENT_RETENTION_TICKS = 3600;
    private static final int MAX_REMOVALS_PER_COMPONENT = 10_000;
    private static final int MAX_REMOVALS = 20_000;

    private record Membership(BareJid room, Jid user) {}

    private static final class Removal {
        final FullJid occupant;

        /** The component's active connection, or an empty string, and the ticks for which it has been so. */
        String connection = "";

        int ticks;

        Removal(FullJid occupant) {
            this.occupant = occupant;
        }
    }

    private final FeatureServices services;
    private final RoomStore store;

    /** The removals by the component's domain. The map guards all state. */
    private final Map<String, Map<Membership, Removal>> removals = new HashMap<>();

    /** The components that have returned to a room since the last tick. Their other joins may still be queued. */
    private final Set<String> rejoining = new HashSet<>();

    private int omitted;
    private volatile boolean stopped;

    ComponentRemovalNotifier(FeatureServices services, RoomStore store) {
        this.services = services;
        this.store = store;
    }

    @Override
    public void onLeft(BareJid room, Occupant occupant, boolean isLocal) {
        if (!isComponent(occupant) || ConnectorSessions.isSession(occupant.session()) || isConnected(occupant)) {
            return;
        }
        synchronized (removals) {
            if (removals.isEmpty()) {
                services.timers().after(TICK, this::tick);
            }
            Map<Membership, Removal> own =
                    removals.computeIfAbsent(occupant.jid().domain(), first -> new LinkedHashMap<>());
            if (own.size() < MAX_REMOVALS_PER_COMPONENT
                    && removals.values().stream().mapToInt(Map::size).sum() < MAX_REMOVALS) {
                own.put(new Membership(room, occupant.jid()), new Removal(room.withResource(occupant.nick())));
            } else {
                omitted++;
            }
        }
    }

    private boolean isComponent(Occupant occupant) {
        return !services.domains().test(occupant.jid().domain())
                && !FederationGateway.isRemoteSession(occupant.session());
    }

    private boolean isConnected(Occupant occupant) {
        return services.cluster().directory().attachments(occupant.jid().domain()).stream()
                .anyMatch(each -> occupant.belongsTo(each.connection()));
    }

    @Override
    public void onJoined(BareJid room, Occupant occupant, boolean isLocal) {
        synchronized (removals) {
            Map<Membership, Removal> own = removals.get(occupant.jid().domain());
            if (own != null && own.remove(new Membership(room, occupant.jid())) != null) {
                rejoining.add(occupant.jid().domain());
            }
        }
    }

    private void tick() {
        synchronized (removals) {
            if (services.cluster().serving()) {
                removals.forEach((domain, own) -> {
                    if (!rejoining.contains(domain)) {
                        own.entrySet().removeIf(each -> advance(each.getKey(), each.getValue()));
                    }
                });
                rejoining.clear();
                removals.values().removeIf(Map::isEmpty);
            }
            if (omitted > 0) {
                LOG.warn(
                        "components will not be told of {} rooms that they have left with their connections, because there are too many; put them behind connectors",
                        omitted);
                omitted = 0;
            }
            if (!removals.isEmpty() && !stopped) {
                services.timers().after(TICK, this::tick);
            }
        }
    }

    /** Sends the notice if it is due, and returns whether the removal can be forgotten. */
    private boolean advance(Membership membership, Removal removal) {
        ComponentConnectionEntry active = services.cluster().directory().active(membership.user.domain());
        String connection = active == null ? "" : active.connection();
        removal.ticks = connection.equals(removal.connection) ? removal.ticks + 1 : 1;
        removal.connection = connection;
        ConnectedPeer here =
                removal.ticks == NOTICE_DELAY_TICKS ? services.endpoints().get(connection) : null;
        if (here != null) {
            here.runLater(() -> sendUnlessJoined(here, membership, removal.occupant));
        }
        return removal.ticks > (active == null ? ABSENT_RETENTION_TICKS : CONNECTED_RETENTION_TICKS);
    }

    /** Runs on the connection's event loop, so the stanzas of a later join follow the notice. */
    private void sendUnlessJoined(ConnectedPeer connection, Membership membership, FullJid occupant) {
        LiveRoom live = store.at(membership.room);
        if (live.occupants().stream().noneMatch(each -> each.jid().equals(membership.user))) {
            Room room = live.room();
            Element item = Element.of("item", MucElements.USER)
                    .attribute(
                            "affiliation",
                            (room == null ? Affiliation.NONE : room.affiliation(membership.user)).value())
                    .attribute("role", Role.NONE.value())
                    .child("reason", "the connection that had joined this room has ended; join it again")
                    .build();
            connection.deliver(
                    Presence.of(
                            Presence.Type.UNAVAILABLE,
                            occupant,
                            membership.user,
                            MucElements.user(item, List.of(110, 333), null)),
                    null);
        }
    }

    void stop() {
        stopped = true;
    }
}
