package org.trestle.xmpp.feature;

import io.micrometer.core.instrument.MeterRegistry;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.budget.Principal;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.store.Store;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.component.SecretUseTracker;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.session.DeviceNames;
import org.trestle.xmpp.session.UserSession;

/**
 * The parts of this node that features depend on.
 *
 * @param cluster provides the replicated tables and the session directory. A feature stores an account's data in a
 *     table whose name starts with {@link Accounts#DATA_TABLE_PREFIX}, so that the data is deleted atomically with the
 *     account. The directory lists the sessions on all nodes; removing a session from it closes that session's stream
 * @param store holds archives and keyed records, which are too large for the tables
 * @param services the external services that are announced to clients and components
 * @param accounts looks up accounts and reports their deletion
 */
public record FeatureServices(
        Cluster cluster,
        Store store,
        Accounts accounts,
        CallBridges callBridges,
        LocalDomains domains,
        Endpoints endpoints,
        DeliveryServices delivery,
        SessionLimits limits,
        ExtDiscoServiceProvider services,
        Timers timers,
        MeterRegistry registry) {
    /**
     * Returns whether {@code address} is the full JID of a session on this node whose client is connected through an
     * edge proxy in the DMZ.
     */
    public boolean isOutside(Jid address) {
        ConnectedPeer endpoint = localSession(address);
        return endpoint != null && endpoint.connectionPeer().edge() != null;
    }

    /** Reports the refusal if the stanza comes from a session on this node, and returns the error; see {@link ConnectedPeer#reportRefusal}. */
    public StanzaError reported(Stanza stanza, StanzaError error) {
        Jid from = stanza.from();
        ConnectedPeer sender = from == null ? null : localSession(from);
        if (sender != null) {
            sender.reportRefusal(stanza, error);
        }
        return error;
    }

    /** Returns the session with this address if it is on this node. */
    public @Nullable ConnectedPeer localSession(Jid address) {
        Binding binding = binding(address);
        return binding == null ? null : endpoints.get(binding.session());
    }

    private @Nullable Binding binding(Jid address) {
        return address instanceof FullJid full
                ? cluster.directory().binding(full.bareJid().toString(), full.resource())
                : null;
    }

    /**
     * Returns the credential of the session that has sent a request, for storing it with whatever the request creates.
     * Returns null if the sender is not a session, or no longer is. Must be called from the request's handler.
     */
    public @Nullable LoginCredential credentialOf(IqRequest request) {
        Jid from = request.iq().from();
        return from != null
                        && localSession(from) instanceof UserSession session
                        && session.loop().inEventLoop()
                ? session.credential()
                : null;
    }

    /** Returns the fingerprint of the secret with which a component has logged in to this node, or an empty string. */
    public String secretFingerprintOf(String domain) {
        return SecretUseTracker.fingerprintAt(domain, cluster.directory(), endpoints);
    }

    public ComponentNames componentNames() {
        return new ComponentNames(callBridges, domains);
    }

    /**
     * Returns the {@linkplain CredentialRevocations#reference reference} to the login of a session, or an empty
     * text if the address belongs to no account.
     */
    public String loginReference(Jid address) {
        return accounts.revocations().reference(address.bare().toString(), currentCredential(address));
    }

    private LoginCredential currentCredential(Jid address) {
        if (localSession(address) instanceof UserSession session
                && session.loop().inEventLoop()) {
            return session.credential();
        }
        // Other threads and nodes know only the session's device, and that the session has not been ended yet.
        Binding binding = binding(address);
        return binding == null
                ? LoginCredential.UNRECORDED
                : accounts.revocations().issue(binding.account(), DeviceNames.of(binding));
    }

    /** Returns the principal to which the requests of this address are charged. */
    public Principal principalOf(Jid address) {
        ConnectedPeer session = localSession(address);
        return session == null ? priorities().principal(address) : session.principal();
    }

    /**
     * Returns a lookup that gives the priority of a JID when memory is scarce. The lookup gives no special priority to
     * the accounts of Jitsi Meet's programs, such as the focus, and does not know the spaces of guests.
     */
    public JidPriorityClassifier priorities() {
        return new JidPriorityClassifier(
                accounts,
                domains,
                componentNames()::isComponent,
                componentNames()::isGateway,
                account -> false,
                guest -> null);
    }
}
