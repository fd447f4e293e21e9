package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.SessionContext;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.sm.ReplicatedSentCount;
import org.trestle.xmpp.sm.ResumableStream;

/** Converts between a live session and its {@link SessionReplica}. Methods with a session run on its event loop. */
final class SessionReplicaConverter {
    /** The log index of the move that brought the session to its node, or 0 if it has never moved. */
    private static final SessionAttribute<Long> MOVE_INDEX =
            SessionAttribute.of("move-index", 0L, Long::valueOf, String::valueOf);

    private SessionReplicaConverter() {}

    /** Returns a number that is higher for the replicas of a session's later nodes. Thread-safe. */
    static long moveIndex(SessionReplica replica) {
        if (replica.interruptedMove() != 0) {
            return replica.interruptedMove();
        }
        return replica.attributes().get(MOVE_INDEX);
    }

    /** Returns the part of the session's state that rarely changes. */
    static SessionState state(ClientSession session) {
        ResumableStream stream = ResumableStream.of(session);
        Set<String> attributes =
                session.attributes().entriesExcept(SessionAttribute.ROSTER_VERSION, SessionAttribute.MOTD_SENT);
        return new SessionState(
                stream.timeout().toSeconds(),
                stream.inbound().uncounted(),
                session.get(SessionAttribute.ROSTER_VERSION),
                session.get(SessionAttribute.MOTD_SENT),
                SessionUrlParameterCodec.add(attributes, session.query()),
                session.presence(),
                session.presenceState().directed());
    }

    /**
     * Returns a snapshot from which another node can continue the session. The snapshot's handled count (XEP-0198)
     * includes only those of the client's stanzas that the recipients' nodes have acknowledged. The others are replayed
     * or resent, so that later stanzas cannot overtake them.
     */
    static SessionReplica capture(ClientSession session, FailoverRouting router) {
        ResumableStream stream = ResumableStream.of(session);
        SessionReplica replica = ReplicaWriter.of(session).newReplica();
        replica.committed(stream.inbound().committed());
        replica.journal(stream.inbound().journal());
        stream.unacknowledged().all().forEach(replica::add);
        replica.add(router.presenceSenders(session));
        return replica;
    }

    /**
     * Restores a session that has moved to this node.
     *
     * @param binding the session's directory entry after the move
     * @param acknowledged the number of stanzas that the client reports as received, or null if it is not connected
     * @param attaches whether the session continues on that client's stream at once
     */
    static void restore(
            ClientSession session,
            SessionReplica replica,
            Binding binding,
            @Nullable Integer acknowledged,
            boolean attaches,
            SessionContext context) {
        SessionState state = replica.state();
        Set<String> entries = new HashSet<>(state.attributes());
        session.query(ResumableStream.resumedQuery(SessionUrlParameterCodec.remove(entries), session.query()));
        session.attributes().putEntries(entries);
        session.login().restore();
        session.attributes().put(MOVE_INDEX, ReplicaWriter.of(session).moveIndex());
        session.attributes().put(SessionAttribute.ROSTER_VERSION, state.rosterVersion());
        session.attributes().put(SessionAttribute.MOTD_SENT, state.motdSent());
        session.presenceState().restore(state.presence(), state.directed(), binding);

        // If this node was fenced while the session was moving here, ignore the client's count. The session then stays
        // without a connection, and the client retries its resumption.
        Integer clientCount = isSuspended(session) ? null : acknowledged;
        ResumableStream stream = ResumableStream.of(session);
        stream.inbound().restore(state.uncounted(), replica.handled(), replica.committed(), replica.journal());
        int replicated = stream.unacknowledged()
                .restore(
                        replica.acknowledged(),
                        replica.unacknowledged(),
                        context.endpoint().timers().now());
        ReplicatedSentCount.remember(session, replicated);
        if (clientCount != null) {
            ReplicatedSentCount.apply(session, clientCount);
        }
        ReplicaWriter.of(session).restore(replica);
        session.continueOrderAfterMove();
        // Enabling the stream sends the first snapshot, which must have the senders.
        context.failover().restorePresenceSenders(session, replica.presenceSenders());
        context.failover()
                .restoreOpenRequests(
                        session,
                        stream.unacknowledged().all().stream()
                                .map(each -> each.stanza())
                                .toList());
        stream.enableRestored(Duration.ofSeconds(state.resumptionSeconds()), attaches && clientCount != null);

        context.broadcasts().continueAfterMove(session);
        context.rules().migrated(session);
        if (session.isClosed()) {
            stream.releaseQueue(); // The session has ended while its state was in transit.
        }
        if (isSuspended(session)) {
            session.lifecycle().suspend();
        }
        session.lifecycle().establish();
        session.login().renew();
        if (!session.isClosed() && !isSuspended(session)) {
            stream.inbound().replay(session::replay);
        }
    }

    private static boolean isSuspended(ClientSession session) {
        return session.lifecycle().ownership() != SessionLifecycle.Ownership.LOCAL;
    }
}
