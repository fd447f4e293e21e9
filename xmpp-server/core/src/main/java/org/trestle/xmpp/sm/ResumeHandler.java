package org.trestle.xmpp.sm;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LeaseState;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAdmission;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.session.binding.SessionResumer;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Handles {@code <resume/>} (XEP-0198 5): it finds the session, and resumes it on this node or has it moved here. Thread-safe. */
public final class ResumeHandler implements SessionResumer {
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final Cluster cluster;
    private final Sessions sessions;
    private final Endpoints endpoints;
    private final ConnectorLeases leases;
    private final EndedSessionHandledCounts history;
    private final RemoteResumption remote;

    public ResumeHandler(
            Cluster cluster,
            Sessions sessions,
            Endpoints endpoints,
            ConnectorLeases leases,
            EndedSessionHandledCounts history,
            RemoteResumption remote) {
        this.cluster = cluster;
        this.sessions = sessions;
        this.endpoints = endpoints;
        this.leases = leases;
        this.history = history;
        this.remote = remote;
    }

    @Override
    public CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String resumptionId, int handled) {
        LeaseRequest request = stream.leaseRequest();
        Binding binding = request == null ? null : ResumptionIds.find(cluster.directory(), account, resumptionId);
        if (request != null
                && binding != null
                && binding.account().equals(account.toString())
                && sessions.priorityOf(account) == Priority.RESERVED) {
            String address = ConnectorLeases.addressOf(binding);
            if (leases.of(address).wasHeldBy(binding.session())) {
                return CompletableFuture.completedFuture(
                        new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, null));
            }
            // The renewal only keeps a standby away while the session moves, so the resumption does not wait for it.
            leases.renew(new ConnectorLeases.Claim(address, binding.session(), request, stream.peer()));
        }
        return findAndResume(stream, account, resumptionId, handled);
    }

    private CompletionStage<ResumeResult> findAndResume(
            XmppStream stream, BareJid account, String resumptionId, int handled) {
        if (stream.hasEnded()) {
            return CompletableFuture.completedFuture(
                    new ResumeResult.NotNow()); // The client may have resumed elsewhere.
        }
        String id = ResumptionIds.sessionId(resumptionId);
        if (remote.isIncoming(id) || cluster.leaseState() == LeaseState.IN_DOUBT) {
            // The session is still moving here for an earlier resumption attempt, or may have failed over during a
            // pause. Retry shortly, on the stream's event loop.
            return Retry.pause(sessions.context().timers(), RETRY_DELAY)
                    .thenComposeAsync(elapsed -> findAndResume(stream, account, resumptionId, handled), stream.loop());
        }
        ClientSession local = endpoints.get(id) instanceof ClientSession session
                        && mayResumeAs(session.address().bareJid(), account)
                ? session
                : null;
        if (local != null && !local.isSuperseded()) {
            return stream.moveTo(local.loop())
                    .thenCompose(moved -> ResumableStream.of(local).resume(stream, handled));
        }
        Binding binding = ResumptionIds.find(cluster.directory(), account, resumptionId);
        if (binding != null
                && mayResumeAs(BareJid.of(binding.account()), account)
                && (binding.waiting() || !binding.node().equals(cluster.self()))) {
            SessionAdmission admission = sessions.admission();
            return sessions.accepting() && (local != null || admission.admitsResumption(sessions.priorityOf(account)))
                    ? admission.startNow(() -> remote.resume(stream, binding, handled))
                    : CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        if (local != null && binding != null) {
            // This node has stopped serving the session, but has not yet applied the log entry that starts its
            // failover. The client must retry.
            return CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        sessions.context().meters().resumptionRefused();
        return CompletableFuture.completedFuture(
                new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, history.handledCount(id, account)));
    }

    /**
     * Returns whether a client authenticated as {@code account} may resume a session of {@code former}. An anonymous
     * user gets a new name with each login (XEP-0175), so knowing the secret session ID is the proof of ownership.
     */
    private boolean mayResumeAs(BareJid former, BareJid account) {
        return former.equals(account)
                || (former.domain().equals(account.domain()) && isAnonymous(former) && isAnonymous(account));
    }

    private boolean isAnonymous(BareJid jid) {
        return AnonymousUsernames.matchesFormat(jid.local())
                && cluster.tables().get(Sessions.ACCOUNTS, jid.toString()) == null;
    }
}
