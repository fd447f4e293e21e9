package org.trestle.xmpp.session.binding;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.FinalInputBarrier;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.ServiceAccountIpAddressStore;
import org.trestle.xmpp.session.SessionAdmission;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UnauthenticatedClient;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ClientStreamBackend;
import org.trestle.xmpp.stream.c2s.InlineBindOperations;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.stream.c2s.UnboundLogin;

/** The entry point for client streams: it supplies what their negotiation needs, and binds or resumes their sessions. Thread-safe. */
public final class SessionBindingBackend implements ClientStreamBackend {
    /**
     * The stanza size limit of infrastructure accounts such as the Jitsi focus, whose stanzas grow with the size of a
     * conference. It is below the limit of a recipient's output buffer, so that one such stanza always fits into that
     * buffer.
     */
    private static final int MAX_INFRASTRUCTURE_STANZA_BYTES = 2 * 1024 * 1024;

    private final Cluster cluster;
    private final Sessions sessions;
    private final SaslMechanisms mechanisms;
    private final LocalDomains domains;
    private final StreamNegotiationHooks features;
    private final SessionResumer resumer;
    private final SessionAdmission admission;
    private final ResourceBinder binder;
    private final FinalInputBarrier finalInput;
    private final BackgroundTaskHealth reservations;
    private final InlineBindOperations inlineSessions;

    public SessionBindingBackend(
            Cluster cluster,
            Sessions sessions,
            Endpoints endpoints,
            SaslMechanisms mechanisms,
            LocalDomains domains,
            StreamNegotiationHooks features,
            ConnectorLeases leases,
            FinalInputBarrier finalInput,
            SessionResumer resumer,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.sessions = sessions;
        this.mechanisms = mechanisms;
        this.domains = domains;
        this.features = features;
        this.resumer = resumer;
        this.admission = sessions.admission();
        this.binder = new ResourceBinder(
                sessions, cluster, endpoints, leases, sessions.settings(), features::isInfrastructure);
        this.finalInput = finalInput;
        this.inlineSessions = new InlineBinder(
                cluster.directory(), features, sessions.context().limits().idleTimeout(), this::bind);
        this.reservations = new BackgroundTaskHealth("reserved-addresses", registry);
    }

    @Override
    public boolean accepting() {
        return sessions.accepting();
    }

    @Override
    public @Nullable String redirectHost() {
        return sessions.redirectHost();
    }

    @Override
    public UnboundLogin login(BareJid account, String device, String devicePassword, Runnable revoked) {
        return sessions.enforcer().login(account, device, devicePassword, revoked);
    }

    @Override
    public boolean serves(String domain) {
        return domains.test(domain);
    }

    @Override
    public SaslMechanisms mechanisms() {
        return mechanisms;
    }

    @Override
    public LoginListener logins() {
        return sessions.context().logins();
    }

    @Override
    public List<Stanza> welcome(FullJid newcomer) {
        return features.beforeBindResult(newcomer);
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
    public @Nullable CompletionStage<Stanza> answerPreAuth(String domain, Iq request, UnauthenticatedClient client) {
        return accepting() ? features.preAuthIq(domain, request, client) : null;
    }

    @Override
    public @Nullable InlineBindOperations inlineSessions() {
        return inlineSessions;
    }

    @Override
    public CompletionStage<BindResult> bind(XmppStream stream, BareJid account, @Nullable String resource) {
        return bind(stream, account, resource, sessions.settings().conflictPolicy());
    }

    private CompletionStage<BindResult> bind(
            XmppStream stream, BareJid account, @Nullable String resource, ConflictPolicy policy) {
        CompletionStage<Boolean> ended = stream.leaseRequest() == null ? finalInput.await(account, resource) : null;
        if (ended == null) {
            return admit(stream, account, resource, policy);
        }
        return ended.thenComposeAsync(
                hasEnded -> hasEnded && !stream.hasEnded()
                        ? admit(stream, account, resource, policy)
                        : CompletableFuture.completedFuture(
                                binder.refused(
                                        StanzaError.of(
                                                StanzaError.Condition.RESOURCE_CONSTRAINT,
                                                "the stanzas of this resource's last session are still being delivered; try again later"))),
                stream.loop());
    }

    private CompletionStage<BindResult> admit(
            XmppStream stream, BareJid account, @Nullable String resource, ConflictPolicy policy) {
        Priority priority = sessions.priorityOf(account);
        if (priority != Priority.RESERVED) {
            return admission.startOrEnqueue(stream.loop(), () -> claim(stream, account, resource, policy, priority));
        }
        if (stream.peer().getAddress() != null && accepting()) {
            reservations.watch(ServiceAccountIpAddressStore.record(
                    cluster.tables(), account, stream.peer().getAddress()));
        }
        return admission.startNow(() -> claim(stream, account, resource, policy, priority));
    }

    private CompletionStage<BindResult> claim(
            XmppStream stream, BareJid account, @Nullable String resource, ConflictPolicy policy, Priority priority) {
        StanzaError full = admission.refusal(priority, stream.peer());
        if (full != null) {
            return CompletableFuture.completedFuture(binder.refused(full));
        }
        if (!accepting()) {
            return CompletableFuture.completedFuture(binder.refused(StanzaError.of(
                    StanzaError.Condition.RESOURCE_CONSTRAINT, "this node has no quorum; connect to another node")));
        }
        // A client that has left may have logged in again, and must not replace its own later session.
        boolean yields = policy == ConflictPolicy.REPLACE && stream.leftDuringLogin();
        return binder.bind(stream, account, resource, yields ? ConflictPolicy.RENAME : policy);
    }

    @Override
    public CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String id, int handled) {
        return stream.leftDuringLogin()
                ? CompletableFuture.completedFuture(new ResumeResult.NotNow())
                : resumer.resume(stream, account, id, handled);
    }
}
