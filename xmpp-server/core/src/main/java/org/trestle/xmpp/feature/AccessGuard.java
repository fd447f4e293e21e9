package org.trestle.xmpp.feature;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.session.UserSession;

/** Applies the {@link AccessRule} of a handler to the sender of a stanza, and charges the cost of a request. Thread-safe. */
final class AccessGuard {
    private static final StanzaError FORBIDDEN =
            StanzaError.of(StanzaError.Condition.FORBIDDEN, "this request is not available to your kind of address");

    private static final StanzaError TOO_MANY_REQUESTS =
            StanzaError.of(StanzaError.Condition.RESOURCE_CONSTRAINT, RequestCostLimiter.REFUSAL);

    private final FeatureServices services;
    private final JidPriorityClassifier senders;
    private final RequestCostLimiter costs;
    private final Predicate<String> isServiceDomain;

    AccessGuard(FeatureServices services, RequestCostLimiter costs, Predicate<String> isServiceDomain) {
        this.services = services;
        this.senders = services.priorities();
        this.costs = costs;
        this.isServiceDomain = isServiceDomain;
    }

    /** Returns the error for a stanza that the policy does not admit, or null. Only IQ requests are charged. */
    @Nullable
    StanzaError refusal(HandlerPolicy policy, Stanza stanza) {
        StanzaError forbidden = accessRefusal(policy.access(), stanza);
        Jid from = stanza.from();
        if (forbidden != null || from == null || !(stanza instanceof Iq iq && iq.isRequest())) {
            return forbidden;
        }
        // A request that a room forwards was charged to the occupant when it reached the room.
        return isServiceDomain.test(from.domain()) || costs.tryCharge(services.principalOf(from), policy.cost())
                ? null
                : TOO_MANY_REQUESTS;
    }

    /**
     * Returns the error for a subscription stanza that the policy does not admit, or null. Only a request is refused for
     * its cost, because a user must always be able to end a subscription.
     */
    @Nullable
    StanzaError subscriptionRefusal(HandlerPolicy policy, Presence presence, Principal sender) {
        if (!policy.access().admits(sender.type())) {
            return services.reported(presence, FORBIDDEN);
        }
        return costs.tryCharge(sender, policy.cost()) || presence.type() != Presence.Type.SUBSCRIBE
                ? null
                : TOO_MANY_REQUESTS;
    }

    /**
     * Returns whether the rule admits a session to work that cannot be refused for its cost. The work uses up the
     * allowance for the session's requests, but causes no debt.
     */
    boolean admitsAndCharges(HandlerPolicy policy, UserSession session) {
        Principal principal = session.principal();
        if (!policy.access().admits(principal.type())) {
            return false;
        }
        costs.tryCharge(principal, policy.cost());
        return true;
    }

    /** Returns whether the policy admits an IQ response, and charges it. Any peer can send one without being asked. */
    boolean admitsResponse(HandlerPolicy policy, Iq response) {
        Jid from = response.from();
        if (from == null || accessRefusal(policy.access(), response) != null) {
            return false;
        }
        // A client would never repeat its response, and its offline messages would then be delivered twice.
        Principal sender = services.principalOf(from);
        return costs.tryCharge(sender, policy.cost()) || sender.type() != PrincipalClass.REMOTE;
    }

    /** Returns a handler that first charges each request to the client's network. */
    PreAuthIqHandler charging(RequestCost cost, PreAuthIqHandler handler) {
        return (domain, request, client) -> costs.tryCharge(Principal.unauthenticated(client.network()), cost)
                ? handler.handle(domain, request, client)
                : CompletableFuture.completedFuture(Objects.requireNonNull(TOO_MANY_REQUESTS.error(request)));
    }

    private @Nullable StanzaError accessRefusal(AccessRule rule, Stanza stanza) {
        Jid from = stanza.from();
        // Every routed stanza has a verified sender, so the most common rule needs no lookup.
        if (rule == AccessRule.AUTHENTICATED || from == null) {
            return null;
        }
        PrincipalClass type = senders.principal(from).type();
        if (rule.admits(type)) {
            return null;
        }
        return services.reported(
                stanza,
                rule == AccessRule.REGISTERED && type != PrincipalClass.REMOTE
                        ? AccountsOnlyIqHandler.REFUSAL
                        : FORBIDDEN);
    }
}
