package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.delivery.StanzaBouncer;

/**
 * Decides whether a service may send a stanza on a user's behalf. Such a stanza bears the service's address, so the
 * checks of its {@code from} say nothing about the user. It may go only where the user could have sent it directly.
 * Thread-safe.
 */
final class OriginatorRestrictions {
    private static final RouteHooks.Refusal SILENT = new RouteHooks.Refusal(null);
    private static final RouteHooks.Refusal UNAVAILABLE = new RouteHooks.Refusal(StanzaBouncer.SERVICE_UNAVAILABLE);

    /** The text names no domain, because the originator may know the recipient only by a nickname. */
    private static final RouteHooks.Refusal NOT_ALLOWED = new RouteHooks.Refusal(
            StanzaError.of(StanzaError.Condition.NOT_ALLOWED, "you may not send to the domain of this recipient"));

    private final DomainClassifier domains;
    private final JidPriorityClassifier priorities;
    private final DeliveryServices delivery;
    private final RouteHooks hooks;

    OriginatorRestrictions(
            DomainClassifier domains, JidPriorityClassifier priorities, DeliveryServices delivery, RouteHooks hooks) {
        this.domains = domains;
        this.priorities = priorities;
        this.delivery = delivery;
        this.hooks = hooks;
    }

    /** Returns null if the stanza may be sent. */
    RouteHooks.@Nullable Refusal check(Jid originator, Stanza stanza) {
        Jid recipient = Envelope.recipient(stanza);
        RouteHooks.Refusal refusal =
                mayReach(originator, recipient) ? hooks.applyOriginatorFilter(originator, stanza) : NOT_ALLOWED;
        // The block list comes last, so that a sender who is refused anyway cannot learn of it.
        if (refusal == null && hooks.blocks(recipient, originator)) {
            // A message is dropped silently, because an error would tell the originator who is behind a nickname.
            return stanza instanceof Iq ? UNAVAILABLE : SILENT;
        }
        return refusal;
    }

    private boolean mayReach(Jid originator, Jid recipient) {
        DomainKind from = domains.of(originator.domain());
        boolean toRemote = domains.of(recipient.domain()) == DomainKind.ANOTHER_SERVER;
        FederationGateway federation = delivery.remoteDomains();
        if (from == DomainKind.ANOTHER_SERVER) {
            return toRemote || federation.allows(recipient.domain(), originator.domain());
        }
        // Only accounts are restricted here. A component belongs to the operator, and may use a service that federates.
        return !toRemote
                || from != DomainKind.ACCOUNTS
                || (priorities.of(originator) != Priority.ANONYMOUS
                        && federation.allows(originator.domain(), recipient.domain()));
    }
}
