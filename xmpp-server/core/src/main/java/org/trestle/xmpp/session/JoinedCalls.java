package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Follows one session's joins, departures and removals at call bridges and gateways, from the presence in both directions, and
 * records them as events. A user who has been told that it is out of a room (XEP-0045) also loses its directed presence there, so the
 * cluster stops counting it. The joins of rooms move with the session. Confined to the session's event loop, unless a method is thread-safe.
 */
public final class JoinedCalls {
    /** The joins of rooms, one on each line. */
    static final SessionAttribute<String> STATE = SessionAttribute.of("joined-calls", "", text -> text, text -> text);

    /** The heap for each character of the state, which is also kept in decoded form. */
    static final long BYTES_PER_CHAR = 4;

    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String MUC_USER = MUC + "#user";

    /** The limit of directed presence bounds the other calls. */
    private static final int MAX_FORMER_CALLS = 64;

    /** The status codes of a removal (XEP-0045 15.6). */
    private static final Map<String, String> REASONS = Map.of(
            "301", "banned",
            "307", "kicked",
            "321", "no longer a member",
            "322", "not a member",
            "332", "shutdown",
            "333", "technical reason");

    public enum State {
        ASKED,
        JOINED,
        /** An occupant has repeated its join. The bridge may refuse that, or may never answer, as after a failover's replay. */
        REJOINING,
        /** The bridge knows that the user is not in the call. */
        OUTSIDE,
        /** The cluster has told the user that it is not in the call, and has yet to tell the bridge. */
        REMOVED
    }

    /**
     * @param occupant differs from the requested address if the bridge has chosen the nickname
     * @param isRoom whether the user or the bridge has used an element of XEP-0045
     * @param program the {@linkplain ConnectorSessions#programOf program} that was last known to have the join, or was asked about it
     */
    public record Join(Jid requested, Jid occupant, State state, boolean isRoom, String program) {
        private Join in(State next) {
            return new Join(requested, occupant, next, isRoom, program);
        }

        private boolean isOccupant() {
            return state == State.JOINED || state == State.REJOINING;
        }

        private boolean isFormer() {
            return state == State.OUTSIDE || state == State.REMOVED;
        }

        private String encode() {
            return String.join("\t", requested.toString(), occupant.toString(), state.name(), program);
        }

        private static Join decode(String line) {
            String[] parts = line.split("\t", -1);
            return new Join(Jid.of(parts[0]), Jid.of(parts[1]), State.valueOf(parts[2]), true, parts[3]);
        }
    }

    private final ClientSession session;
    private final ClusterSessionDirectory directory;
    private final Map<Jid, Join> byCall = new ConcurrentHashMap<>(2);

    /** The calls that the user is no longer in, oldest first. */
    private final Deque<Jid> former = new ArrayDeque<>(0);

    JoinedCalls(ClientSession session, ClusterSessionDirectory directory) {
        this.session = session;
        this.directory = directory;
        session.get(STATE).lines().map(Join::decode).forEach(this::remember);
    }

    /** Returns whether presence to this address can be a join. Old clients omit the MUC element. */
    static boolean isAboutCall(ClientSession session, Presence presence, Jid other) {
        return other.local() != null
                && session.context().priorities().isComponent(other)
                && (other.resource() != null || presence.content().hasChild("x", MUC));
    }

    /** Thread-safe. */
    public Collection<Join> all() {
        return byCall.values();
    }

    /** Returns the join of the room to which an address belongs, or null. Thread-safe. */
    public @Nullable Join inRoomOf(Jid address) {
        Join join = byCall.get(address.bare());
        return join != null && join.isRoom ? join : null;
    }

    /** Called before the session's directed presence is updated. */
    void onSent(Presence sent, Jid to) {
        Join join = byCall.get(to.bare());
        boolean isDirected = session.presenceState().hasDirectedPresenceTo(to);
        boolean isJoin = sent.content().hasChild("x", MUC);
        if (sent.type() == Presence.Type.UNAVAILABLE) {
            if (isDirected) {
                record(to, () -> "left " + to);
            }
            forget(to.bare());
        } else if (!isDirected || isJoin || (join != null && join.isFormer())) {
            record(to, () -> "asked to join " + to);
            if (join != null && join.state == State.REMOVED && !join.requested.equals(to)) {
                sendDeparture(join); // The bridge would take the join for a change of the nickname.
            }
            String program = ConnectorSessions.programOf(directory, to.domain());
            // An occupant keeps its nickname until the room has accepted another one.
            if (join == null || !join.isOccupant() || !join.isRoom || !isCurrent(join)) {
                put(new Join(to, to, State.ASKED, isJoin, program));
            } else if (join.requested.equals(to)) {
                put(new Join(to, join.occupant, State.REJOINING, true, program));
            }
        }
    }

    /** @param isFromCluster whether the cluster has sent the presence in the bridge's name */
    void onReceived(Presence presence, Jid from, boolean isFromCluster) {
        Join join = byCall.get(from.bare());
        if (join == null && isAboutCall(session, presence, from) && presence.type() == Presence.Type.UNAVAILABLE) {
            // Only the joins of rooms move with the session.
            join = new Join(from, from, State.JOINED, presence.content().hasChild("x", MUC_USER), "");
        }
        if (join == null || !(join.isFormer() || isCurrent(join))) {
            return;
        }
        List<String> codes = codesOf(presence);
        boolean isAvailable = presence.type() == Presence.Type.AVAILABLE;
        if (codes.contains("303")
                || !(join.occupant.equals(from)
                        || (join.state == State.REJOINING && presence.isError() && join.requested.equals(from))
                        || (codes.contains("110") && (isAvailable || join.state == State.ASKED)))) {
            return; // A change of the nickname is no removal.
        }
        if (isAvailable) {
            onConfirmed(join, from, presence.content().hasChild("x", MUC_USER));
        } else if (!join.isFormer() && !(presence.isError() && join.state == State.JOINED)) {
            if (!presence.isError() && (isFromCluster || SessionEvents.isRemovalByHandover(session, presence))) {
                SessionEvents.onRemovedByCluster(session, from, presence);
            } else if (!presence.isError()) {
                record(from, () -> "was removed from " + from + " by the bridge" + reasonsOf(presence));
            }
            put(join.in(isFromCluster && join.isRoom ? State.REMOVED : State.OUTSIDE));
            // A bridge that has not admitted the user may let it wait, or may only confirm its previous departure.
            if (join.isRoom && (isFromCluster || (join.isOccupant() && !presence.isError()))) {
                session.presenceState().removeDirected(to -> to.bare().equals(from.bare()));
            }
        }
    }

    /** A removed user's departure follows, so that presence is outdated. */
    private void onConfirmed(Join join, Jid occupant, boolean isRoom) {
        if (join.state == State.REMOVED || (join.state == State.JOINED && join.occupant.equals(occupant))) {
            return;
        }
        Jid requested = session.presenceState().hasDirectedPresenceTo(occupant) ? occupant : join.requested;
        // A bridge may readmit a user without a new join, and must then learn of the session's end.
        if (session.presenceState().addDirected(requested)) {
            record(occupant, () -> "joined " + occupant);
            put(new Join(requested, occupant, State.JOINED, join.isRoom || isRoom, join.program));
        }
    }

    /** Returns false if an unavailable broadcast or a block list has withdrawn the join. */
    public boolean isCurrent(Join join) {
        return session.presenceState().hasDirectedPresenceTo(join.requested);
    }

    /** Records the end of the session for each call that it was in. */
    void onSessionEnded() {
        byCall.values().stream()
                .filter(join -> !join.isFormer() && isCurrent(join))
                .forEach(join -> record(join.occupant, () -> SessionEvents.leftWithSession(join.occupant)));
    }

    /** Tells the bridge of a removal. */
    public void sendDeparture(Join removed) {
        put(removed.in(State.OUTSIDE));
        session.context()
                .router()
                .route(Presence.of(Presence.Type.UNAVAILABLE, session.address(), removed.requested), session);
    }

    /** Notes that a program has been asked about a join. This is not replicated, so the session's next node may ask again. */
    public void onAsked(Join join, String program) {
        byCall.replace(
                join.occupant.bare(), join, new Join(join.requested, join.occupant, join.state, join.isRoom, program));
    }

    private void put(Join join) {
        byCall.values().removeIf(each -> !each.isFormer() && !isCurrent(each));
        remember(join);
        replicate();
    }

    private void remember(Join join) {
        Jid call = join.occupant.bare();
        byCall.put(call, join);
        former.remove(call);
        if (join.isFormer() && former.add(call) && former.size() > MAX_FORMER_CALLS) {
            byCall.remove(former.remove());
        }
    }

    private void forget(Jid call) {
        byCall.remove(call);
        former.remove(call);
        replicate();
    }

    private void replicate() {
        session.set(
                STATE,
                byCall.values().stream().filter(Join::isRoom).map(Join::encode).collect(Collectors.joining("\n")));
    }

    private static List<String> codesOf(Presence presence) {
        return Stream.ofNullable(presence.child("x", MUC_USER))
                .flatMap(user -> user.children().stream())
                .filter(each -> each.is("status", MUC_USER))
                .flatMap(status -> Stream.ofNullable(status.attribute("code")))
                .toList();
    }

    private static String reasonsOf(Presence presence) {
        return codesOf(presence).stream()
                .flatMap(code -> Stream.ofNullable(REASONS.get(code)))
                .findFirst()
                .map(reason -> " (" + reason + ")")
                .orElse("");
    }

    private void record(Jid call, Supplier<String> text) {
        SessionEvents.record(session, call, UserEventListener.Kind.CALL, text);
    }
}
