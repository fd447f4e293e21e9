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
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.Endpoints;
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
            SessionSettings settings,
            Predicate<BareJid> isInfrastructure) {
        this.sessions = sessions;
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.settings = settings;
        this.livenessProbe = new SessionLivenessProbe(cluster, endpoints, sessions.context());
        this.isInfrastructure = isInfrastructure;
    }

    /** A bind request in progress, and the result that its client is waiting for. */
    private record BindRequest(
            XmppStream stream, ConflictPolicy policy, int attempt, CompletableFuture<BindResult> result) {}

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
        if (previous != null && isInfrastructure.test(account)) {
            BindRequest claim = new BindRequest(stream, ConflictPolicy.REPLACE, 1, result);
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
        BindRequest claim = new BindRequest(stream, policy, 1, result);
        if (isInUse(jid)) {
            resolveConflict(claim, jid);
        } else {
            claim(claim, jid);
        }
        return result;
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
                            new BindRequest(claim.stream, claim.policy, claim.attempt + 1, claim.result),
                            names.withRandomSuffix(jid));
                }
            }
        }
    }

    private void claim(BindRequest claim, FullJid jid) {
        ClusterSessionDirectory directory = cluster.directory();
        String account = jid.bareJid().toString();
        Binding previous = directory.binding(account, jid.resource());
        int maxSessions =
                Math.max(settings.maxSessions(), isInfrastructure.test(jid.bareJid()) ? MAX_SERVICE_SESSIONS : 0);
        if (previous == null && directory.bindings(account).size() >= maxSessions) {
            claim.result.complete(refused(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT,
                    "this account has reached its limit of " + maxSessions + " sessions")));
            return;
        }
        if (previous == null && !cluster.tables().admits(StateBudgets.STATE_SESSIONS, sessions.priorityOf(jid))) {
            claim.result.complete(refused(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT,
                    "the cluster has no memory left for more sessions; try again later")));
            return;
        }
        String id = DeviceNames.sessionId(cluster.self() + "." + names.of(8), jid, claim.stream.credential());
        ClientSession session = sessions.create(id, jid, claim.stream, SessionLifecycle.Phase.BINDING);
        if (previous != null) {
            session.guardOrderAfterRebind(previous.waiting() || !previous.node().equals(cluster.self()));
        }
        sessions.register(session);
        CompletionStage<Optional<Binding>> bound = claim.policy == ConflictPolicy.REPLACE
                ? directory
                        .bind(account, jid.resource(), session.id(), SessionAvailabilityCodec.connected())
                        .thenApply(Optional::of)
                : directory.bindFree(
                        account,
                        jid.resource(),
                        session.id(),
                        SessionAvailabilityCodec.connected(),
                        detachedSessionId(previous));
        bound.whenComplete((binding, failed) -> session.onLoop(() -> {
            if (failed != null || session.isClosed() || claim.stream.hasEnded()) {
                failed(claim, session, failed);
            } else if (binding.isEmpty()) {
                // Another session bound the resource first, so this one has no directory entry. Mark it as established,
                // so that closing it does not try to remove an entry.
                session.lifecycle().establish();
                session.closed();
                resolveConflict(claim, jid);
            } else {
                session.lifecycle().establish();
                claim.result.complete(new BindResult.Bound(jid, session));
            }
        }));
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
