package org.trestle.xmpp.route;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.session.Availability;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;

/**
 * Routes messages and presence addressed to a bare JID (RFC 6121 8.5.2). Unless a feature accepts the stanza, an
 * account without an available resource gets the same response as a nonexistent one (8.5.1), which prevents account
 * enumeration.
 */
final class AccountRules {
    private final Directory directory;
    private final Delivery delivery;
    private final CopyRules copies;
    private final RouteHooks hooks;
    private final LocalServices services;
    private final Bounces bounces;
    private final RouteMeters meters;

    AccountRules(
            Directory directory,
            Delivery delivery,
            CopyRules copies,
            RouteHooks hooks,
            LocalServices services,
            Bounces bounces,
            RouteMeters meters) {
        this.directory = directory;
        this.delivery = delivery;
        this.copies = copies;
        this.hooks = hooks;
        this.services = services;
        this.bounces = bounces;
        this.meters = meters;
    }

    static boolean isSubscription(Presence.Type type) {
        return switch (type) {
            case SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED -> true;
            case AVAILABLE, UNAVAILABLE, ERROR, PROBE -> false;
        };
    }

    /**
     * Routes a message as in RFC 6121 8.5.2.1.1 and 8.5.2.2.1.
     *
     * @param without a session to skip because it was found to have ended
     */
    void message(BareJid account, Message message, Transit transit, @Nullable String without) {
        switch (message.type()) {
            case NORMAL, CHAT -> mostAvailable(account, message, transit, without);
            case HEADLINE -> {
                if (!all(account, transit, 0)) {
                    meters.dropped(Drop.HEADLINE_TO_NOBODY);
                }
            }
            case GROUPCHAT -> bounces.bounce(message, Bounces.SERVICE_UNAVAILABLE);
            case ERROR -> meters.dropped(Drop.ERROR_TO_NOBODY);
        }
    }

    /** Delivers the message to each resource with the highest non-negative priority. */
    private void mostAvailable(BareJid account, Message message, Transit transit, @Nullable String without) {
        List<Binding> bindings = directory.bindings(account.toString());
        int highest = -1;
        int several = 0;
        for (int i = 0; i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            int priority = Availability.priority(binding);
            if (priority < Math.max(0, highest) || binding.session().equals(without)) {
                continue;
            }
            several = priority == highest ? several + 1 : 1;
            highest = priority;
        }
        if (several == 0) {
            nobody(account, message, transit);
            return;
        }
        boolean sent = false;
        for (int i = 0; i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            if (Availability.priority(binding) == highest
                    && !binding.session().equals(without)
                    && delivery.to(binding, several == 1 ? Recipient.ONLY : Recipient.EACH, transit)) {
                sent = true;
            }
        }
        if (!sent) {
            bounces.bounce(transit.stanza(), Bounces.NODE_UNREACHABLE);
            return;
        }
        int taken = highest;
        copies.received(account, message, transit, binding -> Availability.priority(binding) == taken);
    }

    /**
     * Stores or bounces a message that no resource can receive (RFC 6121 8.5.2.2.1). Resources with negative priority
     * may still get a carbon copy of a stored message.
     */
    private void nobody(BareJid account, Message unmarked, Transit transit) {
        Message message = hooks.markedForStorage(unmarked, account, transit);
        if (services.unreceived(message, account, transit.source())) {
            meters.count(RouteOutcome.SERVED);
            copies.received(account, message, transit, binding -> false);
        } else {
            bounces.bounce(message, Bounces.SERVICE_UNAVAILABLE);
        }
    }

    /** RFC 6121 8.5.2.1.2 and 8.5.2.2.2. */
    void presence(BareJid account, Presence presence, Transit transit) {
        boolean asks = presence.type() == Presence.Type.PROBE || isSubscription(presence.type());
        if (asks && transit.source() != null && services.presence(presence, account, transit.source())) {
            meters.count(RouteOutcome.SERVED);
        } else if (presence.type() == Presence.Type.ERROR || !all(account, transit, Availability.LOWEST)) {
            meters.dropped(presence.type() == Presence.Type.ERROR ? Drop.ERROR_TO_NOBODY : Drop.PRESENCE_TO_NOBODY);
        }
    }

    /** Delivers to each available resource with at least this priority. Returns false if there is none. */
    private boolean all(BareJid account, Transit transit, int lowest) {
        boolean sent = false;
        for (Binding binding : directory.bindings(account.toString())) {
            if (Availability.isAvailable(binding) && Availability.priority(binding) >= lowest) {
                sent |= delivery.to(binding, Recipient.EACH, transit);
            }
        }
        return sent;
    }
}
