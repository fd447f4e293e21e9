package org.trestle.feature.jitsi;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.handover.Handover;

/**
 * Hands running meetings over to the next focus. Clients leave a meeting when its focus leaves, so the occupants of an ended
 * focus session stay during a {@link Handover}. The successor gets a conference request for each of these rooms, and its join
 * replaces the occupant without a departure. It then offers a new media session to every participant.
 *
 * <p>The remaining occupants are the only replicated state. Every node follows them, and the node that serves the successor
 * sends the requests, so any node can fail meanwhile. Thread-safe.
 *
 * <p>Until the successor has joined, requests to the focus get {@code recipient-unavailable}. The server itself
 * confirms the end of an old media session, because a client that has also lost its bridge would reload after an error.
 * A Jicofo that has lost its own session in the last 30 s needs up to 15 s longer, because it first tries to leave its
 * old rooms.
 */
final class FocusFailover implements RoomRules, AutoCloseable {
    /** Jicofo uses a thread for each request, and fails one whose join has taken 15 s. */
    static final int MAX_REQUESTS_IN_FLIGHT = 50;

    /**
     * The time that Jicofo gets to process the bridges' presence and to discover the services, which it does not confirm.
     * Without a bridge, it would tell the participants that the meeting has failed.
     */
    private static final Duration STARTUP_DELAY = Duration.ofSeconds(1);

    private final FeatureContext context;
    private final Cluster cluster;
    private final Timers timers;
    private final Rooms rooms;
    private final JitsiInstallations installations;

    /** The ended focus sessions that still occupy a room, by session ID. */
    private final Map<String, Meetings> handovers = new ConcurrentHashMap<>();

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
        JitsiInstallation installation = installationOfFocus(occupant);
        return installation != null && hold(installation, occupant);
    }

    @Override
    public boolean awaitsSuccessor(Occupant occupant) {
        return installationOfFocus(occupant) != null
                && cluster.directory().bindings(occupant.jid().bare().toString()).stream()
                        .noneMatch(each -> each.session().equals(occupant.session()));
    }

    /** Returns null unless the occupant is a focus. */
    private @Nullable JitsiInstallation installationOfFocus(Occupant occupant) {
        return occupant.nick().equals(JitsiProtocolConstants.FOCUS_NICK)
                ? installations.all().stream()
                        .filter(each -> each.isFocus(occupant.jid()))
                        .findFirst()
                        .orElse(null)
                : null;
    }

    private boolean hold(JitsiInstallation installation, Occupant focus) {
        Meetings running = handovers.get(focus.session());
        if (running != null) {
            return !Handover.hasTimedOut(running.start, timers.now());
        }
        Binding newest = installation.focusSession(cluster.directory());
        boolean isReplaced = newest != null && !newest.session().equals(focus.session());
        if (!isReplaced && !context.services().delivery().leases().hasStandby(focus.jid(), focus.session())) {
            return false;
        }
        // A focus that shuts down sends unavailable presence first. The room asks again when its session has ended.
        if (newest == null || isReplaced) {
            Meetings meetings = new Meetings(installation, focus.session());
            if (handovers.putIfAbsent(focus.session(), meetings) == null) {
                Handover.start(timers, meetings.start, MAX_REQUESTS_IN_FLIGHT, meetings);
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

    /** The rooms that one ended session still occupies. */
    private final class Meetings implements Handover.Subject<BareJid> {
        private final JitsiInstallation installation;
        private final String endedSession;
        private final Instant start = timers.now();

        private @Nullable Binding successor;
        private long successorNanos;
        private volatile boolean isReady;

        Meetings(JitsiInstallation installation, String endedSession) {
            this.installation = installation;
            this.endedSession = endedSession;
        }

        @Override
        public String description() {
            return "rooms of " + installation.domain();
        }

        /** Returns the session of the new focus once it knows the video bridges, if this node serves it. */
        @Override
        public @Nullable String successor() {
            Binding focus = installation.focusSession(cluster.directory());
            if (focus == null || rooms.occupant(installation.brewery(), focus.session()) == null) {
                isReady = false;
                return null;
            }
            if (successor == null || !focus.session().equals(successor.session())) {
                successor = focus;
                successorNanos = timers.nanos();
            }
            isReady = timers.nanos() - successorNanos >= STARTUP_DELAY.toNanos();
            return isReady && focus.node().equals(cluster.self()) && cluster.serving() ? focus.session() : null;
        }

        @Override
        public List<BareJid> waiting() {
            return rooms.roomsOf(endedSession).stream()
                    .filter(room -> !closed && !room.domain().equals(installation.breweries()))
                    .toList();
        }

        /** Only the join shows that a request has succeeded, so the replies are ignored. A duplicate request has no effect. */
        @Override
        public void offer(BareJid room) {
            Jid focus = installation
                    .focus()
                    .withResource(Objects.requireNonNull(successor).resource());
            context.router().route(JicofoAddressProxy.serverRequest(installation, focus, room), null);
        }

        /** After the timeout, the rooms remove the occupants themselves. */
        @Override
        public boolean endRound(List<BareJid> waiting, boolean hasTimedOut) {
            if (waiting.isEmpty()) {
                handovers.remove(endedSession);
            }
            return !waiting.isEmpty();
        }
    }
}
