package org.trestle.xmpp.policy;

import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;

/**
 * Assigns each JID a priority, which determines how much of the node's shared memory and connection limits its owner
 * may use. Every node gives the same answer. Thread-safe.
 */
public final class JidPriorityClassifier {
    private final Accounts accounts;
    private final Predicate<String> isLocalDomain;
    private final Predicate<String> isComponent;
    private final Predicate<String> isGateway;
    private final Predicate<BareJid> isInfrastructure;
    private final Function<String, @Nullable String> spaceOfGuest;

    /**
     * @param isComponent whether a domain belongs to a call bridge or a gateway
     * @param isGateway whether a domain belongs to a gateway
     * @param isInfrastructure whether an account belongs to a program that calls depend on, such as the Jitsi focus
     * @param spaceOfGuest returns the ID of the space for which a guest account was created, or null
     */
    public JidPriorityClassifier(
            Accounts accounts,
            Predicate<String> isLocalDomain,
            Predicate<String> isComponent,
            Predicate<String> isGateway,
            Predicate<BareJid> isInfrastructure,
            Function<String, @Nullable String> spaceOfGuest) {
        this.accounts = accounts;
        this.isLocalDomain = isLocalDomain;
        this.isComponent = isComponent;
        this.isGateway = isGateway;
        this.isInfrastructure = isInfrastructure;
        this.spaceOfGuest = spaceOfGuest;
    }

    /** Returns whether an address belongs to a call bridge or a gateway. */
    public boolean isComponent(Jid address) {
        return isComponent.test(address.domain());
    }

    /**
     * Returns the priority of an address. This reads replicated tables, so prefer {@code Endpoint.priority} when
     * routing stanzas. The address of a room or an occupant has the lowest priority, because the real sender may be an
     * anonymous user.
     */
    public Priority of(Jid address) {
        if (!isLocalDomain.test(address.domain())) {
            return isComponent.test(address.domain()) ? Priority.RESERVED : Priority.ANONYMOUS;
        }
        if (!(address.bare() instanceof BareJid account)) {
            return Priority.RESERVED; // An address without a localpart is the server itself.
        }
        String name = account.toString();
        if (accounts.isAnonymous(name) || accounts.status(name).expiry() != null) {
            return Priority.ANONYMOUS;
        }
        return isInfrastructure.test(account) ? Priority.RESERVED : Priority.ACCOUNT;
    }

    /**
     * Returns the principal of an address whose connection is not known. Prefer {@code Endpoint.principal}, which knows
     * the network of an anonymous user or a guest.
     */
    public Principal principal(Jid address) {
        return principal(address, of(address), Principal.UNKNOWN);
    }

    /**
     * Returns the principal to which a stanza in transit is charged.
     *
     * @param known the principal of the stanza's source, if it has one
     */
    public Principal payerOf(Stanza stanza, Priority priority, @Nullable Principal known) {
        Jid from = stanza.from();
        return known != null ? known : from == null ? Principal.SERVER : principal(from, priority, Principal.UNKNOWN);
    }

    /** Returns the gateway that has sent the stanza or, failing that, receives it. Returns null if there is none. */
    public @Nullable Principal gatewayOf(Stanza stanza) {
        Principal sender = gatewayAt(stanza.from());
        return sender != null ? sender : gatewayAt(stanza.to());
    }

    private @Nullable Principal gatewayAt(@Nullable Jid address) {
        return address != null && isGateway.test(address.domain()) ? Principal.gateway(address.domain()) : null;
    }

    /** Returns the principal of an address that has this priority and is connected from this network. */
    public Principal principal(Jid address, Priority priority, String network) {
        String name = address.bare().toString();
        if (priority == Priority.RESERVED && isGateway.test(address.domain())) {
            return Principal.gateway(address.domain());
        }
        if (priority == Priority.RESERVED) {
            return Principal.component(isLocalDomain.test(address.domain()) ? name : address.domain());
        }
        if (priority == Priority.ACCOUNT) {
            return Principal.account(name);
        }
        if (!isLocalDomain.test(address.domain())) {
            return Principal.remote(name, address.domain());
        }
        if (accounts.isAnonymous(name)) {
            return Principal.anonymous(name, network);
        }
        // A guest without a space, such as one that an administrator has added, shares only the allowance of its
        // network.
        String space = spaceOfGuest.apply(name);
        return Principal.guest(name, space == null ? name : space, network);
    }

    /**
     * Returns the priority of a stanza whose sending connection is unknown, based on its {@code from} address. The
     * connection is unknown when a room forwards a user's message, or when a message is rerouted because its first
     * recipient has gone. Returns null if the stanza counts as sent by the server itself.
     */
    public @Nullable Priority ofUnknownSender(Stanza stanza) {
        Jid from = stanza.from();
        if (!(stanza instanceof Message) || from == null) {
            return null;
        }
        if (stanza.isError()) {
            return Priority.RESERVED;
        }
        return from.local() == null ? null : of(from);
    }
}
