package org.trestle.xmpp.feature;

import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceExtension;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.UserSession;

/**
 * Wraps the presence rules to add two hooks. Subscription stanzas pass the features' routing filters first, and a
 * rejected one goes to the router, which refuses it like any other filtered stanza. They must then pass {@code admits}, which has answered the sender if it returns false.
 * Listeners are notified when a
 * session sends available presence.
 */
record PresenceRulesHookDecorator(
        PresenceRules rules,
        RouteHooks hooks,
        StanzaRouter router,
        BiPredicate<Presence, Principal> admits,
        List<Consumer<UserSession>> listeners)
        implements PresenceRules {

    @Override
    public List<BareJid> localSubscribers(BareJid account) {
        return rules.localSubscribers(account);
    }

    @Override
    public List<BareJid> localPublishers(BareJid account) {
        return rules.localPublishers(account);
    }

    @Override
    public void broadcast(UserSession session, Presence presence, boolean initial) {
        rules.broadcast(session, presence, initial);
        if (presence.type() == Presence.Type.AVAILABLE) {
            listeners.forEach(listener -> listener.accept(session));
        }
    }

    @Override
    public List<ContactChange> recentChanges(BareJid account) {
        return rules.recentChanges(account);
    }

    @Override
    public void catchUp(UserSession session, List<ContactChange> missed) {
        rules.catchUp(session, missed);
    }

    @Override
    public List<Jid> otherSubscribers(BareJid account) {
        return rules.otherSubscribers(account);
    }

    @Override
    public void migrated(UserSession session) {
        rules.migrated(session);
        if (session.presence() != null) {
            listeners.forEach(listener -> listener.accept(session));
        }
    }

    @Override
    public void subscription(UserSession session, Presence sent) {
        if (hooks.applyFilters(sent, session) != null) {
            router.route(sent, session);
        } else if (admits.test(sent.withFrom(session.address()), session.principal())) {
            rules.subscription(session, sent);
        }
    }

    @Override
    public boolean isSubscriber(BareJid account, Jid watcher) {
        return rules.isSubscriber(account, watcher);
    }

    @Override
    public boolean isSubscribedTo(BareJid account, Jid contact) {
        return rules.isSubscribedTo(account, contact);
    }

    @Override
    public boolean isInRoster(BareJid account, Jid contact) {
        return rules.isInRoster(account, contact);
    }

    @Override
    public PresenceExtension extension() {
        return rules.extension();
    }

    @Override
    public void extend(PresenceExtension extension) {
        rules.extend(extension);
    }
}
