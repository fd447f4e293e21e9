package org.trestle.xmpp.session;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousNames;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.PendingUnbinds;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.ReservedAddresses;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.stream.c2s.StreamHost;
import org.trestle.xmpp.xml.Element;

/**
 * Manages the client sessions of this node. It binds resources in the directory (RFC 6120 7), resumes sessions, ends a
 * session with {@code conflict} when a newer one takes its JID, and removes the directory entries of ended sessions.
 */
public final class Sessions implements StreamHost, AutoCloseable {
    /** The replicated table of accounts, keyed by bare JID. */
    private static final String ACCOUNTS = "users";

    /**
     * The stanza size limit of infrastructure accounts, whose stanzas grow with the size of a conference. It fits
     * within the output that a recipient may leave unread.
     */
    private static final int MAX_INFRASTRUCTURE_STANZA_BYTES = 2 * 1024 * 1024;

    private final Cluster cluster;
    private final SaslMechanisms mechanisms;
    private final LocalDomains domains;
    private final Endpoints endpoints;
    private final PendingUnbinds unbinds;
    private final SessionContext shared;
    private final EndpointContext context;
    private final StreamFeatures features;
    private final Subscription subscription;
    private final Subscription accountSubscription;
    private final SessionSettings settings;
    private final SessionAdmission admission;
    private final TaskMonitor reservations;
    private final ResourceBinder binder;
    private final ResumptionHistory history;
    private final SessionMigration migration;
    private final Subscription migrationSubscription;
    private final AtomicInteger count = new AtomicInteger();
    private final RecentDeletions deletions = new RecentDeletions();
    private volatile boolean open = true;
    private volatile @Nullable String elsewhere;

    public Sessions(
            Cluster cluster,
            SaslMechanisms mechanisms,
            LocalDomains domains,
            Endpoints endpoints,
            PendingUnbinds unbinds,
            SessionContext shared,
            StreamFeatures features,
            MeterRegistry registry) {
        this.context = shared.endpoint();
        this.admission = new SessionAdmission(context.limits().capacity(), registry);
        this.reservations = new TaskMonitor("reserved-addresses", registry);
        this.cluster = cluster;
        this.mechanisms = mechanisms;
        this.domains = domains;
        this.endpoints = endpoints;
        this.unbinds = unbinds;
        this.shared = shared;
        this.features = features;
        this.settings = new SessionSettings(cluster.tables(), context.limits());
        this.binder = new ResourceBinder(this, cluster, endpoints, settings, features::isInfrastructure);
        this.history = new ResumptionHistory(context.limits().management().remembered());
        this.migration = new SessionMigration(this, cluster, endpoints);
        this.migrationSubscription = cluster.directory().listen(migration);
        this.subscription = cluster.directory().listen(new Directory.Listener() {
            @Override
            public void unbound(Binding binding, Directory.Cause cause) {
                onUnbound(binding, cause);
            }
        });
        this.accountSubscription = cluster.tables().watch(ACCOUNTS, this::onAccountChanged);
    }

    SessionContext shared() {
        return shared;
    }

    EndpointContext context() {
        return context;
    }

    /** Returns the priority of an address, whether or not it has a session. */
    public Priority priorityOf(Jid address) {
        return context.priorities().of(address);
    }

    NodeId node() {
        return cluster.self();
    }

    /** Returns the number of sessions on this node. */
    public int size() {
        return count.get();
    }

    @Override
    public boolean serves(String domain) {
        return domains.test(domain);
    }

    @Override
    public boolean accepting() {
        return open && cluster.serving();
    }

    @Override
    public @Nullable String redirectHost() {
        return elsewhere;
    }

    /**
     * Redirects new streams to another host (RFC 6120 4.9.3.19).
     *
     * @param host a name or an address, with an optional port; null accepts streams again
     */
    public void redirectTo(@Nullable String host) {
        elsewhere = host;
    }

    /** Takes over a detached session of another node. Completes with whether the session is here. */
    CompletionStage<Boolean> adopt(Binding from, EventLoop loop) {
        return migration.adopt(from, loop).thenApply(ResumeResult.Resumed.class::isInstance);
    }

    @Override
    public SaslMechanisms mechanisms() {
        return mechanisms;
    }

    @Override
    public long accountDeletions() {
        return deletions.count();
    }

    @Override
    public boolean isDeletedSince(BareJid account, long seen) {
        return deletions.isDeletedSince(account.toString(), seen);
    }

    @Override
    public LoginListener logins() {
        return context.logins();
    }

    @Override
    public List<Stanza> welcome(FullJid newcomer) {
        return features.beforeBindResult(newcomer);
    }

    /** Returns the maximum resumption timeout for sessions of this account. */
    Duration maxResumptionTime(BareJid account) {
        StreamManagementLimits limits = context.limits().management();
        return features.needsShortResumption(account) ? limits.briefResumption() : limits.resumption();
    }

    @Override
    public int maxStanzaBytes(BareJid account) {
        return features.isInfrastructure(account) ? MAX_INFRASTRUCTURE_STANZA_BYTES : 0;
    }

    @Override
    public List<Element> features(boolean authenticated) {
        return features.offered(authenticated);
    }

    @Override
    public @Nullable CompletionStage<Stanza> answerPreAuth(String domain, Iq request, InetAddress peer) {
        return accepting() ? features.preAuthIq(domain, request, peer) : null;
    }

    /** Returns the text set with {@code xmpp motd add}, or null. */
    @Nullable
    String messageOfTheDay() {
        return settings.messageOfTheDay();
    }

    @Override
    public CompletionStage<BindResult> bind(XmppStream stream, BareJid account, @Nullable String resource) {
        Priority priority = priorityOf(account);
        if (priority != Priority.RESERVED) {
            return admission.inTurn(stream.loop(), () -> claim(stream, account, resource, priority));
        }
        if (stream.peer().getAddress() != null && accepting()) {
            reservations.watch(ReservedAddresses.record(
                    cluster.tables(), account, stream.peer().getAddress()));
        }
        return admission.immediately(() -> claim(stream, account, resource, priority));
    }

    private CompletionStage<BindResult> claim(
            XmppStream stream, BareJid account, @Nullable String resource, Priority priority) {
        StanzaError full = admission.refusal(priority, stream.peer());
        if (full != null) {
            return CompletableFuture.completedFuture(binder.refused(full));
        }
        if (!accepting()) {
            return CompletableFuture.completedFuture(binder.refused(StanzaError.of(
                    StanzaError.Condition.RESOURCE_CONSTRAINT,
                    "this node has no cluster now; connect to another node")));
        }
        return binder.bind(stream, account, resource);
    }

    /**
     * Registers a session before its directory entry is committed, so that stanzas can reach it as soon as the entry
     * exists.
     */
    void register(ClientSession session) {
        endpoints.add(session);
        count.incrementAndGet();
        admission.opened(session);
    }

    @Override
    public CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String name, int handled) {
        String id = SessionMigration.sessionId(name);
        if (migration.isIncoming(id)) {
            // An earlier attempt is still in progress. The timer runs on another thread, and streams are confined to
            // their loops.
            return migration.retryShortly(() -> CompletableFuture.completedFuture(stream)
                    .thenComposeAsync(same -> resume(stream, account, name, handled), stream.loop()));
        }
        ClientSession local = endpoints.get(id) instanceof ClientSession session
                        && mayResumeAs(session.address().bareJid(), account)
                ? session
                : null;
        if (local != null && !local.isSuperseded()) {
            return stream.moveTo(local.loop()).thenApply(there -> local.resume(stream, handled));
        }
        Binding elsewhere = migration.find(account, name);
        if (elsewhere != null
                && mayResumeAs(BareJid.of(elsewhere.account()), account)
                && (elsewhere.waiting() || !elsewhere.node().equals(cluster.self()))) {
            return accepting() && (local != null || admission.admitsResumption(priorityOf(account)))
                    ? admission.immediately(() -> migration.resume(stream, elsewhere, handled))
                    : CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        if (local != null && elsewhere != null) {
            // The entry that ends this node's epoch has not been applied yet.
            return CompletableFuture.completedFuture(new ResumeResult.NotNow());
        }
        context.meters().notResumed();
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
        return AnonymousNames.matchesFormat(jid.local()) && cluster.tables().get(ACCOUNTS, jid.toString()) == null;
    }

    /** Updates the session's {@link Availability} attributes in the directory. */
    CompletionStage<Void> publish(ClientSession session, byte[] attributes) {
        FullJid jid = session.address();
        return cluster.directory().update(jid.bareJid().toString(), jid.resource(), session.id(), attributes);
    }

    /** Returns the account's available sessions on all nodes. */
    List<Binding> available(FullJid jid) {
        List<Binding> available = new ArrayList<>();
        for (Binding binding : cluster.directory().bindings(jid.bareJid().toString())) {
            if (Availability.isAvailable(binding)) {
                available.add(binding);
            }
        }
        return available;
    }

    /** Unregisters a session and leaves its directory entry in place. Runs on the session's event loop. */
    void unregister(ClientSession session) {
        endpoints.remove(session);
        count.decrementAndGet();
        admission.closed(session);
    }

    /** Unregisters an ended session and removes its directory entry. Called once per session, on its event loop. */
    void ended(ClientSession session) {
        unregister(session);
        history.add(session);
        FullJid jid = session.address();
        Binding now = cluster.directory().binding(jid.bareJid().toString(), jid.resource());
        if (!session.isBound() || (now != null && now.session().equals(session.id()))) {
            unbind(jid, session.id());
        }
    }

    /** Removes a session's directory entry, retrying until that succeeds. */
    void unbind(FullJid jid, String session) {
        String account = jid.bareJid().toString();
        unbinds.unbind(session, () -> cluster.directory().unbind(account, jid.resource(), session));
    }

    /** Ends the sessions of a deleted account. */
    private void onAccountChanged(@Nullable Row before, @Nullable Row after) {
        if (before == null || after != null) {
            return;
        }
        deletions.add(before.key());
        for (Binding binding : cluster.directory().bindings(before.key())) {
            if (endpoints.get(binding.session()) instanceof ClientSession session) {
                session.close(StreamError.of(StreamError.Condition.NOT_AUTHORIZED, "this account was removed"));
            } else if (binding.waiting() && binding.node().equals(cluster.self())) {
                // The standby would take this session over later, and its queued stanzas would reach the next holder of
                // the name.
                unbind(BareJid.of(binding.account()).withResource(binding.resource()), binding.session());
            }
        }
    }

    private void onUnbound(Binding binding, Directory.Cause cause) {
        if (!(endpoints.get(binding.session()) instanceof ClientSession session)) {
            return;
        }
        if (session.isHalfClosed()) {
            return; // The session has removed its own directory entry.
        }
        if (cause == Directory.Cause.CLOSED) {
            // The session is still registered, so it did not remove the entry itself.
            session.close(
                    StreamError.of(StreamError.Condition.POLICY_VIOLATION, "an administrator has ended this session"));
        } else if (cause == Directory.Cause.REPLACED) {
            context.meters().conflict();
            // An infrastructure client that failed the liveness check may still be running, and would not reconnect
            // after a conflict.
            session.close(StreamError.of(
                    features.isInfrastructure(session.address().bareJid())
                            ? StreamError.Condition.RESET
                            : StreamError.Condition.CONFLICT,
                    "the same resource was bound again"));
        } else {
            session.close(StreamError.of(
                    StreamError.Condition.SYSTEM_SHUTDOWN, "the cluster declared this node lost; connect again"));
        }
    }

    /** Called whenever this node starts serving. */
    public void serves() {
        migration.onServing();
    }

    /**
     * This node is fenced or stopping. Resumable sessions lose only their connection, and the others end. A node that stops
     * without a standby ends resumable sessions too, so that their unacknowledged messages are stored.
     */
    public void disconnectAll(StreamError error) {
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ClientSession session) {
                if ((session.isResumable() || session.isArriving())
                        && (open || context.replication().hasStandby())) {
                    session.dropConnection();
                } else {
                    session.close(error);
                }
            }
        }
    }

    /** Ends all sessions with this error. Call {@link #close} first to prevent new bindings. */
    public void end(StreamError error) {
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
        migrationSubscription.close();
        accountSubscription.close();
    }
}
