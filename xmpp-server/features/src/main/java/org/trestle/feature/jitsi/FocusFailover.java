package org.trestle.feature.jitsi;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.FeatureContext;

/**
 * Hands running meetings over to the next focus. Clients leave a meeting when its focus leaves, so the occupants of an ended
 * focus session stay for a limited time. The successor gets a conference request for each of these rooms, and its join
 * replaces the occupant without a departure. It then offers a new media session to every participant.
 *
 * <p>The remaining occupants are the only replicated state. Every node follows them, and the node that serves the successor
 * sends the requests, so any node can fail meanwhile. Thread-safe.
 */
final class FocusFailover implements RoomRules, AutoCloseable {
    /** How long meetings wait for the successor. After that, clients learn that the focus has left, and join again. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Jicofo uses a thread for each request, and fails one whose join has taken 15 s. */
    static final int MAX_REQUESTS_IN_FLIGHT = 50;

    /**
     * The time that Jicofo gets to process the bridges' presence and to discover the services, which it does not confirm.
     * Without a bridge, it would tell the participants that the meeting has failed.
     */
    private static final Duration STARTUP_DELAY = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(FocusFailover.class);

    private final FeatureContext context;
    private final Cluster cluster;
    private final Timers timers;
    private final Rooms rooms;
    private final JitsiInstallations installations;

    /** The ended focus sessions that still occupy a room, by session ID. */
    private final Map<String, Handover> handovers = new ConcurrentHashMap<>();

    private volatile boolean closed;

    FocusFailover(FeatureContext context, Rooms rooms, JitsiInstallations installations) {
        this.context = context;
        this.cluster = context.services().cluster();
        this.timers = context.services().timers();
        this.rooms = rooms;
        this.installations = installations;
    }

    @Override
    public boolean holdForSuccessor(Occupant occupant) {
        for (JitsiInstallation installation : installations.all()) {
            if (installation.isFocus(occupant.jid()) && occupant.nick().equals(JitsiProtocolConstants.FOCUS_NICK)) {
                return cluster.level() >= Cluster.LEVEL_READ_CONDITIONS && hold(installation, occupant);
            }
        }
        return false;
    }

    private boolean hold(JitsiInstallation installation, Occupant focus) {
        Handover running = handovers.get(focus.session());
        if (running != null) {
            return !running.hasTimedOut();
        }
        Binding newest = installation.focusSession(cluster.directory());
        boolean isReplaced = newest != null && !newest.session().equals(focus.session());
        if (!isReplaced && !context.services().delivery().leases().hasStandby(focus.jid(), focus.session())) {
            return false;
        }
        // A focus that shuts down sends unavailable presence first. The room asks again when its session has ended.
        if (newest == null || isReplaced) {
            Handover handover = new Handover(installation, focus.session());
            if (handovers.putIfAbsent(focus.session(), handover) == null) {
                timers.after(Duration.ZERO, handover::poll);
            }
        }
        return true;
    }

    /** Returns whether meetings wait for a focus that cannot serve them yet, so that a client's request must not reach it either. */
    boolean isSuccessorStarting(JitsiInstallation installation) {
        return handovers.values().stream().anyMatch(each -> each.installation.equals(installation) && !each.isReady);
    }

    @Override
    public void close() {
        closed = true;
    }

    /** Follows the rooms of one ended session until none is left. Its polls never overlap. */
    private final class Handover {
        private final JitsiInstallation installation;
        private final String endedSession;
        private final long startNanos = timers.nanos();

        /** The time of the last request for each room that the successor has not joined yet. */
        private final Map<BareJid, Long> requestNanos = new HashMap<>();

        private @Nullable String successorSession;
        private long successorNanos;
        private boolean hasWarned;
        private volatile boolean isReady;

        Handover(JitsiInstallation installation, String endedSession) {
            this.installation = installation;
            this.endedSession = endedSession;
        }

        boolean hasTimedOut() {
            return hasPassed(TIMEOUT, startNanos);
        }

        private boolean hasPassed(Duration time, long sinceNanos) {
            return timers.nanos() - sinceNanos >= time.toNanos();
        }

        void poll() {
            List<BareJid> waiting = rooms.roomsOf(endedSession).stream()
                    .filter(room -> !room.domain().equals(installation.breweries()))
                    .toList();
            if (closed || waiting.isEmpty()) {
                handovers.remove(endedSession);
                return;
            }
            Binding successor = readySuccessor();
            if (successor != null && !isReady) {
                LOG.info("asking the new focus of {} to take over {} rooms", installation.domain(), waiting.size());
            }
            isReady = successor != null;
            if (hasTimedOut()) {
                warnOnce(waiting.size());
            } else if (successor != null && successor.node().equals(cluster.self()) && cluster.serving()) {
                sendRequests(waiting, installation.focus().withResource(successor.resource()));
            }
            timers.after(POLL_INTERVAL, this::poll);
        }

        /** Returns the session of the new focus, or null until it knows the video bridges. */
        private @Nullable Binding readySuccessor() {
            Binding focus = installation.focusSession(cluster.directory());
            if (focus == null || rooms.occupant(installation.brewery(), focus.session()) == null) {
                return null;
            }
            if (!focus.session().equals(successorSession)) {
                successorSession = focus.session();
                successorNanos = timers.nanos();
                requestNanos.clear();
            }
            return hasPassed(STARTUP_DELAY, successorNanos) ? focus : null;
        }

        /** Only the join shows that a request has succeeded, so the replies are ignored. A duplicate request has no effect. */
        private void sendRequests(List<BareJid> waiting, Jid focus) {
            requestNanos.keySet().retainAll(Set.copyOf(waiting));
            List<BareJid> due = waiting.stream()
                    .filter(room -> !requestNanos.containsKey(room) || hasPassed(RETRY_DELAY, requestNanos.get(room)))
                    .sorted(Comparator.comparing(requestNanos::containsKey))
                    .toList();
            int inFlight = waiting.size() - due.size();
            for (BareJid room : due.subList(0, Math.min(due.size(), MAX_REQUESTS_IN_FLIGHT - inFlight))) {
                requestNanos.put(room, timers.nanos());
                context.router().route(JicofoAddressProxy.serverRequest(installation, focus, room), null);
            }
        }

        private void warnOnce(int roomCount) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "no focus of {} has taken over {} rooms within {} s, so their participants must join again; check"
                                + " the log of the standby Jicofo and \"xmpp jitsi status\"",
                        installation.domain(),
                        roomCount,
                        TIMEOUT.toSeconds());
            }
        }
    }
}
