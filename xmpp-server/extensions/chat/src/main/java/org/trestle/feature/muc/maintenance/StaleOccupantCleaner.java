package org.trestle.feature.muc.maintenance;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.protocol.RoomPresenceHandler;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ReachPolicy;
import org.trestle.xmpp.policy.OpenedAddressStore;

/**
 * Removes occupants whose sessions ended without leaving the room. The node that had the session removes them
 * immediately. In case that node has failed, every other node also tries after a random delay; only the first attempt
 * has an effect.
 *
 * <p>It also removes occupants who joined through one node while they were being banned through another, and
 * guests and anonymous users to whom the room has been closed.
 */
public final class StaleOccupantCleaner implements ClusterSessionDirectory.Listener {
    private static final Duration SCAN_INTERVAL = Duration.ofSeconds(30);
    private static final int SHORT_DELAY_MILLIS = 200;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
    private static final int MAX_REMOVALS_PER_PASS = 2_000;

    private final Cluster cluster;
    private final ReachPolicy reach;
    private final RoomStore store;
    private final RoomPresenceHandler presenceHandler;
    private final QuotaCheckingRoomWriter writer;
    private final RoomCleanup cleanup;
    private final Timers timers;
    private final Endpoints endpoints;
    private final DeliveryServices delivery;
    private final BackgroundTaskHealth monitor;
    private final ComponentRemovalNotifier components;
    private final AtomicBoolean retrying = new AtomicBoolean();
    private volatile Timers.@Nullable Timer next;
    private volatile boolean stopped;

    public StaleOccupantCleaner(
            FeatureServices services,
            ReachPolicy reach,
            RoomStore store,
            RoomPresenceHandler presenceHandler,
            QuotaCheckingRoomWriter writer,
            RoomCleanup cleanup) {
        this.cluster = services.cluster();
        this.reach = reach;
        this.store = store;
        this.presenceHandler = presenceHandler;
        this.writer = writer;
        this.cleanup = cleanup;
        this.components = new ComponentRemovalNotifier(services, store);
        this.timers = services.timers();
        this.endpoints = services.endpoints();
        this.delivery = services.delivery();
        this.monitor = new BackgroundTaskHealth("room-occupant-removal", services.registry());
    }

    public ListenerRegistration start() {
        ListenerRegistration listening = cluster.directory().listen(this);
        ListenerRegistration ofRooms = cluster.tables().watch(RoomStore.ROOMS, (before, after) -> {
            if (before != null && after != null) {
                removeUnadmitted(store.at(BareJid.of(after.key())));
            }
        });
        store.listen(components);
        store.listen(new RoomListener() {
            @Override
            public void onJoined(BareJid room, Occupant occupant, boolean isHere) {
                LiveRoom live = store.at(room);
                if (store.departures().contains(occupant.session(), room)) {
                    timers.after(
                            jitter(),
                            () -> remove(live, occupant.session(), List.of(), now -> hasJoinedLate(now, occupant)));
                }
                Room known = live.room();
                if (known != null && !known.admits(occupant.jid())) {
                    removeUnadmitted(live);
                }
            }

            @Override
            public void onLeft(BareJid room, Occupant occupant, boolean isHere) {
                if (isHere && store.isAbandoned(store.at(room))) {
                    cleanup.check(room);
                }
            }
        });
        // After a restart of all nodes, the stored occupants are stale. Remove them before the first user joins and
        // sees them.
        ListenerRegistration serving = cluster.onServing(now -> {
            if (now) {
                scanSoon();
            }
        });
        ListenerRegistration closures = new OpenedAddressStore(cluster.tables()).onClosed(this::scanSoon);
        ListenerRegistration ofConnectors = delivery.connectors().onEnded(session -> ended(session, cluster.self()));
        scanSoon();
        scheduleScan();
        return () -> {
            ofConnectors.close();
            stopped = true;
            components.stop();
            ofRooms.close();
            closures.close();
            listening.close();
            serving.close();
            Timers.Timer timer = next;
            if (timer != null) {
                timer.cancel();
            }
        };
    }

    private void scanSoon() {
        timers.after(Duration.ofMillis(SHORT_DELAY_MILLIS), () -> {
            if (!stopped) {
                scan();
            }
        });
    }

    private void scheduleScan() {
        next = timers.after(SCAN_INTERVAL, () -> {
            if (!stopped) {
                scan();
                scheduleScan();
            }
        });
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        ended(binding.session(), binding.node());
    }

    @Override
    public void suspended(Binding before, Binding after) {
        moved(before, after);
    }

    @Override
    public void moved(Binding before, Binding after) {
        store.roomsOf(after.session()).forEach(live -> live.sessionMoved(after.session()));
    }

    @Override
    public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        ended(attachment.connection(), attachment.node());
    }

    /** Removes the occupants of a service that has been disabled. Its rooms are kept until it is enabled again. */
    public void serviceDisabled(String domain) {
        timers.after(jitter(), () -> {
            if (store.hasRules(domain)) {
                return;
            }
            for (LiveRoom live : store.all()) {
                if (live.address().domain().equals(domain)) {
                    live.occupants().forEach(each -> remove(live, each.session(), List.of(332), now -> true));
                }
            }
        });
    }

    private void ended(String session, NodeId node) {
        if (store.roomsOf(session).isEmpty()) {
            return;
        }
        Duration delay = node.equals(cluster.self()) ? Duration.ZERO : jitter();
        timers.after(delay, () -> store.roomsOf(session).forEach(live -> removePeer(live, session)));
    }

    /**
     * Removes occupants who are no longer allowed in the room, for example because they are banned. A ban normally
     * removes them in its own log entry, but it can miss concurrent joins during a flood or an upgrade. This
     * method therefore waits briefly, checks again, and removes only those who are still there.
     */
    private void removeUnadmitted(LiveRoom live) {
        if (!unadmitted(live).isEmpty()) {
            timers.after(jitter(), () -> {
                LiveRoom now = store.at(live.address());
                unadmitted(now)
                        .forEach(each -> remove(
                                now, each.session(), List.of(code(now, each)), current -> isUnadmitted(current, each)));
            });
        }
    }

    private static int code(LiveRoom live, Occupant occupant) {
        Room room = live.room();
        return room != null && room.affiliation(occupant.jid()) == Affiliation.OUTCAST ? 301 : 321;
    }

    private static List<Occupant> unadmitted(LiveRoom live) {
        return live.occupants().stream()
                .filter(each -> isUnadmitted(live, each))
                .toList();
    }

    private static boolean isUnadmitted(LiveRoom live, Occupant occupant) {
        Room room = live.room();
        return room != null && !room.admits(occupant.jid());
    }

    /** Returns a random delay, so that nodes which want to make the same change rarely collide. */
    private static Duration jitter() {
        return Duration.ofMillis(
                SHORT_DELAY_MILLIS + ThreadLocalRandom.current().nextInt(SHORT_DELAY_MILLIS * 3));
    }

    /** Removes the occupants of a peer whose session has ended. */
    private void removePeer(LiveRoom live, String peerSession) {
        Occupant occupant = live.occupantOf(peerSession);
        if (occupant != null && store.rules(live).holdForSuccessor(occupant)) {
            retryScan();
        } else {
            commit(live, now -> presenceHandler.leaveAll(now, peerSession)).thenAccept(hasRemoved -> {
                if (hasRemoved
                        && store.at(live.address())
                                .occupantsOfPeer(peerSession)
                                .findAny()
                                .isPresent()) {
                    timers.after(Duration.ZERO, () -> removePeer(store.at(live.address()), peerSession));
                }
            });
        }
    }

    /** @param isDue tests for each attempt whether the reason for the removal still applies */
    private void remove(LiveRoom live, String session, List<Integer> codes, Predicate<LiveRoom> isDue) {
        commit(
                live,
                now -> isDue.test(now)
                        ? presenceHandler.leave(now, session, new byte[0], codes, RoomEventSourceStanza.NONE)
                        : null);
    }

    /** Completes with whether the decision has changed the room. After a failure, the next scan tries again. */
    private CompletionStage<Boolean> commit(LiveRoom live, Function<LiveRoom, @Nullable Change> decision) {
        return OptimisticUpdate.commit(
                        writer::commit,
                        () -> {
                            Change change = cluster.serving() ? decision.apply(store.at(live.address())) : null;
                            return new OptimisticUpdate.Plan<>(change, change != null);
                        },
                        () -> new ClusterUnavailableException("the room " + live.address() + " keeps changing"))
                .whenComplete((removed, failed) -> {
                    if (failed != null) {
                        monitor.failed(failed);
                        retryScan();
                    }
                });
    }

    private void retryScan() {
        if (retrying.compareAndSet(false, true)) {
            timers.after(RETRY_DELAY, () -> {
                retrying.set(false);
                if (!stopped) {
                    scan();
                }
            });
        }
    }

    /** Finds the occupants whose removal has failed or was never attempted, as after a restart of all nodes. */
    private void scan() {
        if (!cluster.serving()) {
            return;
        }
        int removals = 0;
        for (LiveRoom live : store.all()) {
            live.retainExpelled(session -> endpoints.get(session) != null
                    || delivery.replicas().hasReplica(session)
                    || (ConnectorSessions.isSession(session)
                            && delivery.connectors().isAlive(session)));
            removeUnadmitted(live);
            Set<String> endedPeers = new HashSet<>();
            for (Occupant each : live.occupants()) {
                if (hasJoinedLate(live, each)) {
                    remove(live, each.session(), List.of(), now -> hasJoinedLate(now, each));
                } else if (!isConnected(live, each)) {
                    if (endedPeers.add(each.peerSession()) && ++removals <= MAX_REMOVALS_PER_PASS) {
                        removePeer(live, each.peerSession());
                    }
                } else if (isOutOfReach(live, each) && ++removals <= MAX_REMOVALS_PER_PASS) {
                    remove(live, each.session(), List.of(code(live, each)), now -> isOutOfReach(now, each));
                }
            }
        }
        if (removals == 0) {
            monitor.succeeded();
        } else {
            retryScan();
        }
        cleanup.checkAll();
    }

    private boolean isOutOfReach(LiveRoom live, Occupant occupant) {
        return !reach.mayReach(occupant.jid(), live.address());
    }

    /** Returns whether a client's previous node has committed a join after the client had resent it elsewhere, and left again. */
    private boolean hasJoinedLate(LiveRoom live, Occupant occupant) {
        String session = occupant.session();
        // The numbers of other senders may start over with a new stream.
        return store.departures().covers(session, live.address(), live.lastPresenceNumber(session))
                && cluster.directory().bindings(occupant.jid().bare().toString()).stream()
                        .anyMatch(each -> each.session().equals(session));
    }

    private boolean isConnected(LiveRoom live, Occupant occupant) {
        Jid jid = occupant.jid();
        if (FederationGateway.isRemoteSession(occupant.session())) {
            return delivery.remoteDomains().checkReachable(live.address().domain(), jid.domain());
        }
        if (ConnectorSessions.isSession(occupant.session())) {
            return delivery.connectors().isAlive(occupant.peerSession());
        }
        if (jid instanceof FullJid full) {
            Binding binding = cluster.directory().binding(full.bareJid().toString(), full.resource());
            if (binding != null) {
                return binding.session().equals(occupant.session());
            }
        }
        return cluster.directory().attachments(jid.domain()).stream()
                .anyMatch(each -> occupant.belongsTo(each.connection()));
    }
}
