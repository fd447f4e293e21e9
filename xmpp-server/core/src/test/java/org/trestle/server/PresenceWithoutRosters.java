package org.trestle.server;

import java.util.List;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.session.PresenceExtension;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.UserSession;

/** The presence rules of a server on which nobody has contacts.  The core cannot run without such rules. */
public final class PresenceWithoutRosters implements Feature, PresenceRules {
    private PresenceExtension extension = PresenceExtension.NONE;

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("RFC 6121", "Presence without rosters", "2011-03");
    }

    @Override
    public void install(FeatureContext context) {
        context.presence(
                this, AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY), (presence, account, source) -> false);
    }

    @Override
    public void broadcast(UserSession session, Presence presence, boolean initial) {}

    @Override
    public List<BareJid> localSubscribers(BareJid account) {
        return List.of();
    }

    @Override
    public List<BareJid> localPublishers(BareJid account) {
        return List.of();
    }

    @Override
    public void subscription(UserSession session, Presence sent) {}

    @Override
    public boolean isSubscriber(BareJid account, Jid watcher) {
        return watcher.bare().equals(account);
    }

    @Override
    public boolean isInRoster(BareJid account, Jid contact) {
        return false;
    }

    @Override
    public PresenceExtension extension() {
        return extension;
    }

    @Override
    public void extend(PresenceExtension other) {
        extension = other;
    }
}
