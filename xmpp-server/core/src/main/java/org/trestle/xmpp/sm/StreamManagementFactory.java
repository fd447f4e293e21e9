package org.trestle.xmpp.sm;

import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.SessionPushWakeupHook;
import org.trestle.xmpp.session.StreamManagementOperations;

/**
 * Creates the stream management (XEP-0198) of each session, and holds the dependencies that all sessions share.
 *
 * @param position supplies the Raft log index up to which this node's session directory is up to date
 * @param needsShortResumption whether the disconnected sessions of an account must expire early
 * @param replication creates the replication of a session
 */
public record StreamManagementFactory(
        EndpointContext context,
        FailoverRouting failover,
        EndedSessionHandledCounts history,
        LongSupplier position,
        Predicate<BareJid> needsShortResumption,
        SessionPushWakeupHook wakeup,
        Function<ResumableStream, StreamManagementReplication> replication) {

    public StreamManagementOperations create(ClientSession session) {
        return new ResumableStream(session, this);
    }

    /** Returns the maximum resumption timeout for sessions of this account. */
    Duration maxResumptionTime(BareJid account) {
        StreamManagementLimits limits = context.limits().management();
        return needsShortResumption.test(account) ? limits.briefResumption() : limits.resumption();
    }
}
