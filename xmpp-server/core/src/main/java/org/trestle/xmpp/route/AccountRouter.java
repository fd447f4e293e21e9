package org.trestle.xmpp.route;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.JingleMessageDetector;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.ReturnCause;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.route.delivery.SessionDelivery;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Applies the rules of RFC 6121 section 8 to a stanza for a domain with accounts, by this node's view of the directory. It takes no
 * locks, and reads a payload only to recognize a call signal (XEP-0353) or a delay stamp. Thread-safe.
 */
final class AccountRouter {
    private final ClusterSessionDirectory directory;
    private final SessionDelivery delivery;
    private final CarbonRouting carbons;
    private final LocalStanzaHandler services;
    private final RouteHooks hooks;
    private final StanzaBouncer bounces;
    private final RouteMeters meters;

    AccountRouter(
            ClusterSessionDirectory directory,
            SessionDelivery delivery,
            CarbonRouting carbons,
            LocalStanzaHandler services,
            RouteHooks hooks,
            StanzaBouncer bounces,
            RouteMeters meters) {
        this.directory = directory;
        this.delivery = delivery;
        this.carbons = carbons;
        this.services = services;
        this.hooks = hooks;
        this.bounces = bounces;
        this.meters = meters;
    }

    /** @param excludedEndpoint an endpoint that was found to be closed, although the directory may still list it */
    void route(Jid to, Envelope envelope, @Nullable String excludedEndpoint) {
        switch (to) {
            case FullJid full -> routeToFullJid(full, envelope, excludedEndpoint);
            case BareJid account -> routeToAccount(account, envelope, excludedEndpoint);
            case DomainJid domain -> routeToServer(domain, envelope);
        }
    }

    /** Routes a stanza addressed to a full JID (RFC 6121 8.5.3). */
    private void routeToFullJid(FullJid to, Envelope envelope, @Nullable String excludedEndpoint) {
        if (envelope.stanza() instanceof Presence presence && StanzaBouncer.isSubscription(presence.type())) {
            routeToAccount(to.bareJid(), envelope, excludedEndpoint);
            return;
        }
        Binding binding = directory.binding(to.bareJid().toString(), to.resource());
        if (binding == null || binding.session().equals(excludedEndpoint)) {
            routeToUnboundResource(to, envelope, excludedEndpoint);
        } else if (isProbeOfPeer(envelope)) {
            delivery.deliverTo(
                    binding,
                    RecipientSelectionMode.EACH,
                    envelope.with(envelope.stanza().withTo(to.bareJid())));
        } else if (!delivery.deliverTo(binding, RecipientSelectionMode.ADDRESS, envelope)) {
            if (delivery.isLocal(binding.node())) {
                routeToUnboundResource(to, envelope, binding.session());
            } else {
                unreachable(to.bareJid(), envelope);
            }
        } else if (envelope.stanza() instanceof Message message) {
            String receiver = binding.session();
            carbons.received(
                    to.bareJid(), message, envelope, other -> other.session().equals(receiver));
        }
    }

    /**
     * A session answers a probe of its full JID even while it is unavailable, which reveals that it is connected. Only the server may ask
     * that, to correct late presence, so a peer's probe reaches the session with the bare JID.
     */
    private static boolean isProbeOfPeer(Envelope envelope) {
        return envelope.stanza() instanceof Presence presence
                && presence.type() == Presence.Type.PROBE
                && envelope.hops() == 0
                && envelope.source() != null;
    }

    /**
     * Handles a stanza for a resource that is not bound (RFC 6121 8.5.3.2). A chat message goes to the account,
     * presence is dropped, and anything else is bounced.
     */
    private void routeToUnboundResource(FullJid to, Envelope envelope, @Nullable String excludedEndpoint) {
        Stanza stanza = envelope.stanza();
        if (stanza instanceof Message message && message.type() == Message.Type.CHAT) {
            routeMessageToAccount(to.bareJid(), message, envelope, excludedEndpoint);
        } else if (stanza instanceof Message error && envelope.source() == null && ReturnCause.isOfStop(error)) {
            // The stop ends the sender's session too, which has an acknowledgement of the lost message.
            storeOrBounce(to.bareJid(), error, envelope);
        } else if (stanza instanceof Presence) {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        } else {
            bounces.bounce(envelope, StanzaBouncer.SERVICE_UNAVAILABLE);
        }
    }

    /**
     * Routes a stanza addressed to a bare JID (RFC 6121 8.5.2). To prevent account enumeration, an offline
     * account gets the same response as a nonexistent one (8.5.1), unless a feature such as offline storage accepts the
     * stanza.
     */
    private void routeToAccount(BareJid to, Envelope envelope, @Nullable String excludedEndpoint) {
        Stanza stanza = envelope.stanza();
        if (stanza instanceof Message message) {
            routeMessageToAccount(to, message, envelope, excludedEndpoint);
        } else if (stanza instanceof Presence presence) {
            routePresenceToAccount(to, presence, envelope);
        } else {
            meters.count(RouteOutcome.SERVED);
            services.account((Iq) stanza, to, envelope.source());
        }
    }

    /** Handles a stanza addressed to the server itself (RFC 6121 8.3 and 8.4). */
    private void routeToServer(DomainJid to, Envelope envelope) {
        Stanza stanza = envelope.stanza();
        switch (stanza) {
            case Iq iq
            when (to.resource() == null || !iq.isRequest()) -> {
                meters.count(RouteOutcome.SERVED);
                services.server(iq, envelope.source());
            }
            case Message message
            when envelope.source() instanceof Endpoint sender && services.serverMessage(message, sender) ->
                meters.count(RouteOutcome.SERVED);
            case Presence _ -> meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
            case Iq _, Message _ -> bounces.bounce(envelope, StanzaBouncer.SERVICE_UNAVAILABLE);
        }
    }

    /**
     * Routes a message as in RFC 6121 8.5.2.1.1 and 8.5.2.2.1.
     *
     * @param excludedSession a session to skip because it was found to have ended
     */
    private void routeMessageToAccount(
            BareJid account, Message message, Envelope envelope, @Nullable String excludedSession) {
        switch (message.type()) {
            case NORMAL, CHAT -> {
                if (JingleMessageDetector.isIn(message)) {
                    ringAll(account, message, envelope, excludedSession);
                } else {
                    deliverToHighestPriority(account, message, envelope, excludedSession);
                }
            }
            case HEADLINE -> {
                if (!deliverToAll(account, envelope, 0)) {
                    meters.dropped(StanzaDropReason.HEADLINE_TO_NOBODY);
                }
            }
            case GROUPCHAT -> bounces.bounce(message, StanzaBouncer.SERVICE_UNAVAILABLE);
            case ERROR -> meters.dropped(StanzaDropReason.ERROR_TO_NOBODY);
        }
    }

    /** Delivers a call signal (XEP-0353) to every available resource, because clients do not ring for a carbon copy. */
    private void ringAll(BareJid account, Message message, Envelope envelope, @Nullable String excludedSession) {
        List<Binding> devices = directory.bindings(account.toString()).stream()
                .filter(each -> SessionAvailabilityCodec.isAvailable(each)
                        && !each.session().equals(excludedSession))
                .toList();
        RecipientSelectionMode mode = devices.size() == 1 ? RecipientSelectionMode.ONLY : RecipientSelectionMode.EACH;
        boolean sent = false;
        for (Binding device : devices) {
            sent |= delivery.deliverTo(device, mode, envelope);
        }
        if (sent) {
            carbons.received(account, message, envelope, SessionAvailabilityCodec::isAvailable);
        } else if (devices.isEmpty()) {
            storeOrBounce(account, message, envelope);
        } else {
            unreachable(account, envelope);
        }
    }

    /** Handles a stanza whose session cannot be reached. A message that may have arrived before is stored, not refused. */
    private void unreachable(BareJid account, Envelope envelope) {
        if (envelope.isRedelivery()
                && envelope.stanza() instanceof Message message
                && message.type() == Message.Type.CHAT) {
            storeOrBounce(account, message, envelope);
        } else {
            bounces.bounce(envelope, StanzaBouncer.NODE_UNREACHABLE);
        }
    }

    /** Delivers the message to each resource with the highest non-negative priority. */
    private void deliverToHighestPriority(
            BareJid account, Message message, Envelope envelope, @Nullable String excludedSession) {
        List<Binding> bindings = directory.bindings(account.toString());
        int highest = -1;
        int recipients = 0;
        for (int i = 0; i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            int priority = SessionAvailabilityCodec.priority(binding);
            if (priority < Math.max(0, highest) || binding.session().equals(excludedSession)) {
                continue;
            }
            recipients = priority == highest ? recipients + 1 : 1;
            highest = priority;
        }
        if (recipients == 0) {
            storeOrBounce(account, message, envelope);
            return;
        }
        boolean sent = false;
        for (int i = 0; i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            if (SessionAvailabilityCodec.priority(binding) == highest
                    && !binding.session().equals(excludedSession)
                    && delivery.deliverTo(
                            binding,
                            recipients == 1 ? RecipientSelectionMode.ONLY : RecipientSelectionMode.EACH,
                            envelope)) {
                sent = true;
            }
        }
        if (!sent) {
            unreachable(account, envelope);
            return;
        }
        int deliveredPriority = highest;
        carbons.received(
                account, message, envelope, binding -> SessionAvailabilityCodec.priority(binding) == deliveredPriority);
    }

    /**
     * Stores or bounces a message that no resource can receive (RFC 6121 8.5.2.2.1). Resources with negative priority
     * may still get a carbon copy of a stored message.
     */
    private void storeOrBounce(BareJid account, Message unmarked, Envelope envelope) {
        Message message = hooks.stampedForStorage(unmarked, account, envelope);
        if (services.undeliverable(message, account, envelope.source(), envelope)) {
            meters.count(RouteOutcome.SERVED);
            carbons.received(account, hooks.hasArchive(account) ? unmarked : message, envelope, binding -> false);
        } else {
            bounces.bounce(envelope.with(message), StanzaBouncer.SERVICE_UNAVAILABLE);
        }
    }

    /** Routes presence as in RFC 6121 8.5.2.1.2 and 8.5.2.2.2. */
    private void routePresenceToAccount(BareJid account, Presence presence, Envelope envelope) {
        boolean isRequest = presence.type() == Presence.Type.PROBE || StanzaBouncer.isSubscription(presence.type());
        if (isRequest && envelope.source() != null && services.presence(presence, account, envelope.source())) {
            meters.count(RouteOutcome.SERVED);
        } else if (presence.type() == Presence.Type.ERROR
                || !deliverToAll(account, envelope, SessionAvailabilityCodec.MIN_PRIORITY)) {
            meters.dropped(
                    presence.type() == Presence.Type.ERROR
                            ? StanzaDropReason.ERROR_TO_NOBODY
                            : StanzaDropReason.PRESENCE_TO_NOBODY);
        }
    }

    /** Delivers to each available resource with at least this priority. Returns false if there is none. */
    private boolean deliverToAll(BareJid account, Envelope envelope, int lowest) {
        boolean sent = false;
        for (Binding binding : directory.bindings(account.toString())) {
            if (SessionAvailabilityCodec.isAvailable(binding) && SessionAvailabilityCodec.priority(binding) >= lowest) {
                sent |= delivery.deliverTo(binding, RecipientSelectionMode.EACH, envelope);
            }
        }
        return sent;
    }
}
