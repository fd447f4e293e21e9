package org.trestle.xmpp.session.binding;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.policy.SessionSettings;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.DeviceNames;
import org.trestle.xmpp.session.SessionAvailabilityCodec;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.BindResult;

/**
 * Binds resources (RFC 6120 7), with one Raft log entry per binding. The {@link ConflictPolicy} decides what happens if
 * a resource is in use. Conflicts are checked again when the entry is applied, because two nodes may both see the same
 * resource as free.
 *
 * <p>A login completes when every reachable member has applied its binding, so that stanzas from any node find the session. The node applies
 * the policy, not the state machine, so a change of the policy cannot alter the meaning of a log entry.
 */
final class ResourceBinder {
    /**
     * How often a binding is retried with a new random suffix after a conflict. A few attempts suffice, because a
     * random suffix conflicts only if another client has guessed it.
     */
    private static final int MAX_RENAME_ATTEMPTS = 3;

    private static final StanzaError RESOURCE_IN_USE =
            StanzaError.of(Condition.CONFLICT, "another session of this account has this resource");

    /** All videobridges share one account, and Jigasi opens a session for each telephone call. */
    private static final int MAX_SERVICE_SESSIONS = 1000;

    private final Sessions sessions;
    private final Cluster cluster;
    private final Endpoints endpoints;
    private final ConnectorLeases leases;
    private final SessionSettings settings;
    private final SessionLivenessProbe livenessProbe;
    private final Predicate<BareJid> isInfrastructure;
    private final RandomIdGenerator names = new RandomIdGenerator();

    /**
     * Creates the binder.
     *
     * @param isInfrastructure tests whether an account belongs to a program such as the Jitsi focus; see
     *     {@link StreamNegotiationHooks#isInfrastructure}
     */
    ResourceBinder(
            Sessions sessions,
            Cluster cluster,
            Endpoints endpoints,
            ConnectorLeases leases,
            SessionSettings settings,
            Predicate<BareJid> isInfrastructure) {
        this.sessions = sessions;
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.leases = leases;
        this.settings = settings;
        this.livenessProbe = new SessionLivenessProbe(cluster, endpoints, sessions.context());
        this.isInfrastructure = isInfrastructure;
    }

    /**
     * A bind request in progress, and the result that its client is waiting for.
     *
     * @param isRandom whether the server has chosen the resource, so that no earlier session has had it
     */
    private record BindRequest(
            XmppStream stream,
            ConflictPolicy policy,
            boolean isRandom,
            int attempt,
            CompletableFuture<BindResult> result) {}

    CompletionStage<BindResult> bind(
            XmppStream stream, BareJid account, @Nullable String resource, ConflictPolicy policy) {
        CompletableFuture<BindResult> result = new CompletableFuture<>();
        FullJid jid;
        try {
            jid = account.withResource(resource == null ? names.of(8) : resource);
        } catch (IllegalArgumentException illegal) {
            result.complete(refused(StanzaError.of(Condition.BAD_REQUEST, "the resource is not valid")));
            return result;
        }
        Binding previous = cluster.directory().binding(account.toString(), jid.resource());
        LeaseRequest request = stream.leaseRequest();
        if (request != null && isInfrastructure.test(account)) {
            bindWithLease(
                    new BindRequest(stream, ConflictPolicy.REFUSE, resource == null, 1, result),
                    jid,
                    request,
                    previous);
            return result;
        }
        Lease lease = leases.of(jid.toString());
        Lease.Holder holder = lease.holder();
        if (holder == null ? !lease.successor().isEmpty() : !holder.isOverdue()) {
            result.complete(refused(RESOURCE_IN_USE)); // A holder that is changing its node would fail the probe.
            return result;
        }
        if (previous != null && isInfrastructure.test(account)) {
            BindRequest claim = new BindRequest(stream, ConflictPolicy.REPLACE, resource == null, 1, result);
            livenessProbe
                    .isAlive(previous)
                    .thenAccept(alive -> stream.loop().execute(() -> {
                        if (alive) {
                            result.complete(refused(RESOURCE_IN_USE));
                        } else {
                            claim(claim, jid);
                        }
                    }));
            return result;
        }
        BindRequest claim = new BindRequest(stream, policy, resource == null, 1, result);
        if (isInUse(jid)) {
            resolveConflict(claim, jid);
        } else {
            claim(claim, jid);
        }
        return result;
    }

    /** Binds the resource of a service account behind a connector, if that instance gets the lease. */
    private void bindWithLease(BindRequest bind, FullJid jid, LeaseRequest request, @Nullable Binding previous) {
        StanzaError full = previous == null ? checkLimits(jid) : null;
        if (full != null) {
            bind.result.complete(refused(full));
            return;
        }
        ConnectorLeases.Claim claim =
                new ConnectorLeases.Claim(jid.toString(), newSessionId(bind, jid), request, bind.stream.peer());
        isOccupied(claim, previous)
                .thenCompose(isOccupied -> leases.claim(claim, () -> isOccupied))
                .whenCompleteAsync(
                        (verdict, failed) -> {
                            if (verdict == ConnectorLeases.Verdict.GRANTED) {
                                commit(
                                        bind,
                                        jid,
                                        claim.session(),
                                        previous,
                                        previous == null ? null : previous.session());
                            } else if (verdict == ConnectorLeases.Verdict.STANDBY) {
                                bind.result.complete(new BindResult.Standby());
                            } else if (failed != null) {
                                bind.result.complete(refused(CommitFailureStanzaErrors.error(
                                        failed, "the cluster did not answer; try again")));
                            } else {
                                bind.result.complete(refused(StanzaError.of(
                                        Condition.RESOURCE_CONSTRAINT,
                                        "this resource has too many standby instances; stop some of them")));
                            }
                        },
                        bind.stream.loop());
        bind.result.thenAccept(result -> {
            if (result instanceof BindResult.Refused) {
                leases.release(claim.address(), claim.session());
            }
        });
    }

    /** Returns whether the session that has the resource now keeps the claimant from binding it. */
    private CompletionStage<Boolean> isOccupied(ConnectorLeases.Claim claim, @Nullable Binding previous) {
        Lease lease = leases.of(claim.address());
        Lease.Holder holder = lease.holder();
        if (previous == null) {
            // After a restart of all nodes, a connector need not wait until the lease of its own lost session expires.
            return holder != null
                            && holder.instance().name().equals(claim.request().instance())
                    ? leases.release(claim.address(), holder.session()).thenApply(released -> false)
                    : CompletableFuture.completedFuture(false);
        }
        if (holder != null) {
            return CompletableFuture.completedFuture(
                    !holder.link().equals(claim.request().link()));
        }
        // A former holder is fenced when its node has ended the session, or has been declared lost.
        return lease.wasHeldBy(previous.session())
                ? CompletableFuture.completedFuture(!previous.waiting())
                : livenessProbe.isAlive(previous);
    }

    BindResult refused(StanzaError error) {
        sessions.context().meters().bindRefused();
        return new BindResult.Refused(error);
    }

    /**
     * Returns whether another session holds the resource. A session that is known to have lost its connection does not
     * count.
     */
    private boolean isInUse(FullJid jid) {
        Binding binding = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        return binding != null && !binding.session().equals(detachedSessionId(binding));
    }

    /**
     * Returns the ID of the session with this directory entry if it is known to have lost its connection and awaits
     * resumption. Otherwise returns null.
     */
    private @Nullable String detachedSessionId(@Nullable Binding binding) {
        if (binding != null && binding.waiting()) {
            return binding.session();
        }
        return binding != null
                        && endpoints.get(binding.session()) instanceof ClientSession session
                        && session.isDetached()
                ? session.id()
                : null;
    }

    private void resolveConflict(BindRequest claim, FullJid jid) {
        switch (claim.policy) {
            case REPLACE -> claim(claim, jid);
            case REFUSE -> claim.result.complete(refused(RESOURCE_IN_USE));
            case RENAME -> {
                if (claim.attempt > MAX_RENAME_ATTEMPTS) {
                    claim.result.complete(refused(RESOURCE_IN_USE));
                } else {
                    claim(
                            new BindRequest(claim.stream, claim.policy, true, claim.attempt + 1, claim.result),
                            names.withRandomSuffix(jid));
                }
            }
        }
    }

    private void claim(BindRequest claim, FullJid jid) {
        Binding previous = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        StanzaError full = previous == null ? checkLimits(jid) : null;
        if (full == null) {
            commit(claim, jid, newSessionId(claim, jid), previous, detachedSessionId(previous));
        } else {
            claim.result.complete(refused(full));
        }
    }

    /** Returns why the account cannot have one more session, or null. */
    private @Nullable StanzaError checkLimits(FullJid jid) {
        int maxSessions =
                Math.max(settings.maxSessions(), isInfrastructure.test(jid.bareJid()) ? MAX_SERVICE_SESSIONS : 0);
        if (cluster.directory().bindings(jid.bareJid().toString()).size() >= maxSessions) {
            return StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT,
                    "this account has reached its limit of " + maxSessions + " sessions");
        }
        return cluster.tables().admits(StateBudgets.STATE_SESSIONS, sessions.priorityOf(jid))
                ? null
                : StanzaError.of(
                        Condition.RESOURCE_CONSTRAINT,
                        "the cluster has no memory left for more sessions; try again later");
    }

    private String newSessionId(BindRequest claim, FullJid jid) {
        return DeviceNames.sessionId(cluster.self() + "." + names.of(8), jid, claim.stream.credential());
    }

    /** @param replaceable the session that may be replaced whatever the policy is */
    private void commit(
            BindRequest claim, FullJid jid, String id, @Nullable Binding previous, @Nullable String replaceable) {
        ClusterSessionDirectory directory = cluster.directory();
        String account = jid.bareJid().toString();
        ClientSession session = sessions.create(id, jid, claim.stream, SessionLifecycle.Phase.BINDING);
        if (previous != null) {
            session.guardOrderAfterRebind(previous.waiting() || !previous.node().equals(cluster.self()));
        }
        Endpoint replaced = previous == null ? null : endpoints.get(previous.session());
        sessions.register(session);
        endpoints.setBeingBound(jid, true);
        CompletionStage<Optional<Binding>> bound = claim.policy == ConflictPolicy.REPLACE
                ? directory
                        .bind(account, jid.resource(), session.id(), SessionAvailabilityCodec.connected())
                        .thenApply(Optional::of)
                : directory.bindFree(
                        account, jid.resource(), session.id(), SessionAvailabilityCodec.connected(), replaceable);
        bound.whenComplete((binding, failed) -> session.onLoop(() -> {
            stopBuffering(jid);
            if (failed != null
                    || session.isClosed()
                    || claim.stream.hasEnded()
                    || leases.of(jid.toString()).wasHeldBy(id)) {
                failed(claim, session, failed);
            } else if (binding.isEmpty()) {
                // Another session bound the resource first, so this one has no directory entry. Mark it as established,
                // so that closing it does not try to remove an entry.
                session.lifecycle().establish();
                session.closed();
                resolveConflict(claim, jid);
            } else {
                session.lifecycle().onBound();
                if (!claim.isRandom) {
                    session.continueOrderAfterLogin(replaced);
                }
                claim.result.complete(new BindResult.Bound(jid, session));
            }
        }));
    }

    /** Releases the stanzas that have waited for the outcome of a binding. If it has failed, they go to the previous session. */
    private void stopBuffering(FullJid jid) {
        endpoints.setBeingBound(jid, false);
        Binding now = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        if (now != null && !now.node().equals(cluster.self())) {
            sessions.sessionContext().failover().releaseBuffered(now);
        }
    }

    /**
     * Refuses a binding whose commit has failed, or whose client has left. The directory entry may have been committed nevertheless, so its
     * removal is also submitted.
     */
    private void failed(BindRequest claim, ClientSession session, @Nullable Throwable failed) {
        claim.result.complete(
                refused(CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again")));
        session.closed();
        sessions.unbind(session.address(), session.id());
    }
}
