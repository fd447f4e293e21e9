package org.trestle.xmpp.session;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.PendingUnbinds;
import org.trestle.xmpp.policy.SessionSettings;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;

/**
 * The client sessions of this node. This class creates and registers them, ends a session with {@code conflict} when a
 * newer one takes its JID, and removes the directory entries of ended sessions. Thread-safe.
 */
public final class Sessions implements AutoCloseable {
    /** The replicated table of accounts, keyed by bare JID. */
    public static final String ACCOUNTS = "users";

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final PendingUnbinds unbinds;
    private final SessionContext sessionContext;
    private final EndpointContext context;
    private final StreamNegotiationHooks features;
    private final ListenerRegistration subscription;
    private final RevocationEnforcer enforcer;
    private final SessionSettings settings;
    private final SessionAdmission admission;
    private final AtomicInteger count = new AtomicInteger();

    private volatile boolean open = true;
    private volatile @Nullable String redirectHost;

    public Sessions(
            Cluster cluster,
            Endpoints endpoints,
            Predicate<String> isLocalDomain,
            PendingUnbinds unbinds,
            SessionContext sessionContext,
            StreamNegotiationHooks features,
            MeterRegistry registry) {
        this.context = sessionContext.endpoint();
        this.admission = new SessionAdmission(context.limits().capacity(), registry);
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.unbinds = unbinds;
        this.sessionContext = sessionContext;
        this.features = features;
        this.settings = new SessionSettings(cluster.tables(), context.limits());
        this.subscription = cluster.directory().listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
                if (cause == ClusterSessionDirectory.Cause.NODE_LOST && reportsLossOf(binding.node())) {
                    SessionEvents.onNodeLost(binding, true, cluster, context);
                } else if (binding.waiting() && binding.node().equals(cluster.self())) {
                    SessionEvents.onEndedWhileWaiting(binding, context);
                }
                onUnbound(binding, cause);
            }

            @Override
            public void suspended(Binding before, Binding after) {
                if (after.node().equals(cluster.self())) {
                    SessionEvents.onNodeLost(before, false, cluster, context);
                }
            }
        });
        this.enforcer = new RevocationEnforcer(
                cluster,
                endpoints,
                isLocalDomain,
                binding -> unbind(BareJid.of(binding.account()).withResource(binding.resource()), binding.session()));
    }

    ClusterSessionDirectory directory() {
        return cluster.directory();
    }

    public SessionContext sessionContext() {
        return sessionContext;
    }

    public SessionAdmission admission() {
        return admission;
    }

    public SessionSettings settings() {
        return settings;
    }

    public EndpointContext context() {
        return context;
    }

    /** Returns the priority of an address, whether or not it has a session. */
    public Priority priorityOf(Jid address) {
        return context.priorities().of(address);
    }

    /** Returns the number of sessions on this node. */
    public int size() {
        return count.get();
    }

    /** Returns whether this node accepts new sessions. */
    public boolean accepting() {
        return open && cluster.serving();
    }

    public @Nullable String redirectHost() {
        return redirectHost;
    }

    /**
     * Redirects new streams to another host (RFC 6120 4.9.3.19).
     *
     * @param host a name or an address, with an optional port; null accepts streams again
     */
    public void redirectTo(@Nullable String host) {
        redirectHost = host;
    }

    public RevocationEnforcer enforcer() {
        return enforcer;
    }

    /** Returns the text set with {@code xmpp motd add}, or null. */
    @Nullable
    String messageOfTheDay() {
        return settings.messageOfTheDay();
    }

    /** Creates a session, which receives no stanzas until it is {@linkplain #register registered}. */
    public ClientSession create(String id, FullJid jid, XmppStream stream, SessionLifecycle.Phase phase) {
        return new ClientSession(id, jid, stream, phase, this);
    }

    /**
     * Registers a session before its directory entry is committed, so that stanzas can reach it as soon as the entry
     * exists.
     */
    public void register(ClientSession session) {
        cluster.bus().addLoop(session.loop());
        endpoints.add(session);
        count.incrementAndGet();
        admission.opened(session);
    }

    /** Updates the session's {@link SessionAvailabilityCodec} attributes in the directory. */
    CompletionStage<Void> publish(ClientSession session, byte[] attributes) {
        FullJid jid = session.address();
        return cluster.directory().update(jid.bareJid().toString(), jid.resource(), session.id(), attributes);
    }

    /** Unregisters a session and leaves its directory entry in place. Runs on the session's event loop. */
    void unregister(ClientSession session) {
        endpoints.remove(session);
        count.decrementAndGet();
        admission.closed(session);
    }

    /** Unregisters an ended session and removes its directory entry. Called once per session, on its event loop. */
    void removeEnded(ClientSession session) {
        unregister(session);
        if (session.lifecycle().phase() != SessionLifecycle.Phase.ESTABLISHED || isBound(session)) {
            unbind(session.address(), session.id());
        }
    }

    /** Returns whether the directory lists the session. */
    boolean isBound(ClientSession session) {
        FullJid jid = session.address();
        Binding now = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        return now != null && now.session().equals(session.id());
    }

    /** Returns whether the directory shows that a session continues on another node, or waits to. Thread-safe. */
    boolean hasLeft(ClientSession session) {
        return Binding.hasLeft(
                cluster.directory().bindings(session.address().bareJid().toString()), session.id(), cluster.self());
    }

    /** Removes a session's directory entry, retrying until that succeeds. */
    public void unbind(FullJid jid, String session) {
        String account = jid.bareJid().toString();
        unbinds.unbind(session, () -> cluster.directory().unbind(account, jid.resource(), session));
    }

    /** Every node sees the loss of another, and the survivor with the lowest ID records it. */
    private boolean reportsLossOf(NodeId lost) {
        NodeId self = cluster.self();
        return cluster.members().otherServersUp().stream()
                .noneMatch(other -> !other.equals(lost)
                        && (self.equals(lost) || other.value().compareTo(self.value()) < 0));
    }

    private void onUnbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        if (!(endpoints.get(binding.session()) instanceof ClientSession session)) {
            return;
        }
        if (session.isHalfClosed()) {
            return; // The session is already closing and has removed the entry itself.
        }
        if (cause == ClusterSessionDirectory.Cause.CLOSED) {
            // A session that ends normally is unregistered before its directory entry is removed. This one is still
            // registered, so an administrator must have removed the entry.
            session.close(
                    StreamError.of(StreamError.Condition.POLICY_VIOLATION, "an administrator has ended this session"));
        } else if (cause == ClusterSessionDirectory.Cause.REPLACED) {
            context.meters().conflict();
            // A new session has replaced this one. An infrastructure client, such as the Jitsi focus, gets the stream
            // error reset instead of conflict. Such a client may still be running although it did not answer a ping,
            // and it would not reconnect after a conflict.
            session.closeAsReplaced(StreamError.of(
                    features.isInfrastructure(session.address().bareJid())
                            ? StreamError.Condition.RESET
                            : StreamError.Condition.CONFLICT,
                    "the same resource was bound again"));
        } else {
            session.close(StreamError.of(
                    StreamError.Condition.SYSTEM_SHUTDOWN, "the cluster declared this node lost; connect again"));
        }
    }

    /**
     * Disconnects all clients because this node is fenced or stopping.
     * Resumable sessions lose only their connection, and the others end. A node that stops
     * without a standby ends resumable sessions too, so that their unacknowledged messages are stored.
     */
    public void disconnectAll(StreamError error) {
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ClientSession session) {
                if ((session.isResumable() || session.isRestoring())
                        && (open || context.replication().hasStandby())) {
                    session.lifecycle().dropConnection();
                } else {
                    session.close(error);
                }
            }
        }
    }

    /** Ends all sessions with this error. Call {@link #close} first to prevent new bindings. */
    public void endAll(StreamError error) {
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ClientSession) {
                endpoint.close(error);
            }
        }
    }

    @Override
    public void close() {
        open = false;
        subscription.close();
        enforcer.close();
    }
}
