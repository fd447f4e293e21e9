package org.trestle.xmpp.handover;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.session.DirectedPresenceRecorder;
import org.trestle.xmpp.session.UserSession;

/**
 * The {@link CallJoin}s of this node's sessions. They are part of each session's state, so they survive the loss of the node. The methods
 * with a session run on its event loop.
 */
public final class CallJoinStore implements DirectedPresenceRecorder {
    /** The encoded size of one session's joins. It is sent to the session's standby node after each change. */
    private static final int MAX_STATE_CHARS = 64 * 1024;

    private static final StanzaError NO_ROOM = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server has no room to keep this presence for the bridge's standby; send a smaller one, or leave other calls");

    /** A session in a call, which it has joined by sending presence to this address. */
    record Participant(UserSession session, Jid address) {}

    private final BridgeInstances instances;
    private final GuestReadmitter guests;
    private final Map<UserSession, List<CallJoin>> bySession = new ConcurrentHashMap<>();

    CallJoinStore(BridgeInstances instances, GuestReadmitter guests) {
        this.instances = instances;
        this.guests = guests;
    }

    /** Delays the presence of a guest that the active instance does not know, for example because it was offline during the handover. */
    @Override
    public @Nullable CompletionStage<?> prepare(UserSession session, Jid to) {
        // A pool's call may have no instance yet, so its queue does this.
        boolean isNeeded =
                instances.hasHandover(to.domain()) && !instances.pools().isPool(to.domain());
        ComponentConnectionEntry connection = isNeeded ? instances.connection(to) : null;
        CompletableFuture<?> answer =
                connection == null ? null : guests.readmit(session.address().bareJid(), connection);
        return answer == null || answer.isDone() ? null : answer;
    }

    @Override
    public @Nullable StanzaError record(UserSession session, Presence presence, LongPredicate admitsGrowth) {
        Jid to = Objects.requireNonNull(presence.to());
        boolean isKept = presence.type() == Presence.Type.AVAILABLE && instances.isEnabled(to.domain());
        if (!isKept && !bySession.containsKey(session)) {
            return null;
        }
        List<CallJoin> joins = new ArrayList<>(current(session));
        CallJoin earlier =
                joins.stream().filter(each -> each.isReplacedBy(to)).findFirst().orElse(null);
        joins.remove(earlier);
        if (isKept) {
            ComponentConnectionEntry connection = instances.connection(to);
            joins.add(CallJoin.of(
                    presence, earlier, connection == null ? BridgeInstances.NONE : BridgeInstances.of(connection)));
            int chars = encode(joins).length();
            if (chars > MAX_STATE_CHARS
                    || !admitsGrowth.test(
                            BYTES_PER_CHAR * (chars - session.get(STATE).length()))) {
                return NO_ROOM;
            }
        }
        save(session, joins);
        return null;
    }

    /** Returns a session's joins, except those that an unavailable broadcast or a block list has withdrawn. */
    private List<CallJoin> current(UserSession session) {
        return bySession.getOrDefault(session, List.of()).stream()
                .filter(join -> session.presenceState().hasDirectedPresenceTo(join.address())
                        || session.presenceState().directed().stream().anyMatch(join::isReplacedBy))
                .toList();
    }

    /**
     * Notes that a session has received a presence, which may confirm or end a join.
     *
     * @param senderSession see {@link BridgeInstances#sender}
     */
    public void onReceived(UserSession session, Presence presence, String senderSession) {
        List<CallJoin> joins = bySession.get(session);
        Jid from = presence.from();
        if (joins != null && from != null) {
            String sender = instances.sender(from, senderSession);
            save(
                    session,
                    joins.stream().map(each -> each.after(presence, sender)).toList());
        }
    }

    /** Reads the joins of a session that has moved to this node. */
    public void restore(UserSession session) {
        save(session, session.get(STATE).lines().map(CallJoin::decode).toList());
    }

    /** Forgets a session that has ended or has moved away. */
    public void remove(UserSession session) {
        bySession.remove(session);
    }

    private void save(UserSession session, List<CallJoin> joins) {
        if (!session.isClosed() && !joins.equals(bySession.getOrDefault(session, List.of()))) {
            bySession.compute(session, (same, before) -> joins.isEmpty() ? null : List.copyOf(joins));
            session.set(STATE, encode(joins));
        }
    }

    private static String encode(List<CallJoin> joins) {
        return joins.stream().map(CallJoin::encode).collect(Collectors.joining("\n"));
    }

    /** Reports the joins that an instance of a bridge has confirmed. Thread-safe. */
    void forEachConfirmed(String domain, BiConsumer<UserSession, CallJoin> action) {
        bySession.forEach((session, joins) -> joins.stream()
                .filter(join -> join.address().domain().equals(domain)
                        && BridgeInstances.isInstance(join.instance())
                        && join.occupant() != null
                        && Muc.isJoin(join.presence())
                        && !session.isSuperseded())
                .forEach(join -> action.accept(session, join)));
    }

    /** Returns whether a bridge has confirmed a session's join from this address. Thread-safe. */
    public boolean isConfirmedAs(UserSession session, Jid occupant) {
        return bySession.getOrDefault(session, List.of()).stream()
                .anyMatch(join -> occupant.equals(join.occupant()) && Muc.isJoin(join.presence()));
    }

    /** Returns the presence with which a session would join a call now, or null if it has left. */
    @Nullable
    Presence joinOf(UserSession session, Jid call) {
        return current(session).stream()
                .filter(join -> join.address().bare().equals(call) && Muc.isJoin(join.presence()) && !join.hasEnded())
                .map(join -> join.presence().withFrom(session.address()))
                .findFirst()
                .orElse(null);
    }

    /** Returns the presence that this node must repeat for an instance itself. Thread-safe. */
    List<Participant> unknownTo(String domain, String instance) {
        List<Participant> unknown = new ArrayList<>();
        bySession.forEach((session, joins) -> joins.stream()
                .filter(join ->
                        join.address().domain().equals(domain) && isUnknown(join, instance) && !session.isSuperseded())
                .forEach(join -> unknown.add(new Participant(session, join.address()))));
        return unknown;
    }

    /** A {@link CallReplay} repeats the joins. If the handover has been turned off since, each node repeats its confirmed ones. */
    private boolean isUnknown(CallJoin join, String instance) {
        return !join.hasEnded()
                && !join.instance().equals(instance)
                && (!Muc.isJoin(join.presence())
                        || (join.occupant() != null
                                && !instances.isEnabled(join.address().domain())));
    }

    /** Returns the presence with which a participant joins at an instance, or null if it has left or has been taken back meanwhile. */
    @Nullable
    Presence joinAt(Participant participant, String instance) {
        UserSession session = participant.session;
        if (session.isClosed() || session.isSuperseded()) {
            return null;
        }
        List<CallJoin> joins = current(session);
        save(session, joins);
        return joins.stream()
                .filter(join -> join.address().equals(participant.address) && isUnknown(join, instance))
                .map(join -> join.presence().withFrom(session.address()))
                .findFirst()
                .orElse(null);
    }

    @Override
    public boolean isReasonOfHandover(String reason) {
        return Stream.of(HandoverOutcome.values())
                .anyMatch(each -> each.isRemoval() && each.reason().equals(reason));
    }
}
