package org.trestle.xmpp.route.presence;

import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.session.PresenceRules;

/** Who may see whose broadcast presence. An account is implicitly subscribed to itself (RFC 6121 4.2.2). Thread-safe. */
record PresenceAudience(PresenceRules subscriptions, ClusterSessionDirectory directory) {
    /** Returns the local accounts that see an account's presence. */
    List<BareJid> subscribers(BareJid account) {
        return with(account, subscriptions.localSubscribers(account));
    }

    /** Returns the local accounts whose presence an account sees. */
    List<BareJid> publishers(BareJid account) {
        return with(account, subscriptions.localPublishers(account));
    }

    private static List<BareJid> with(BareJid account, List<BareJid> contacts) {
        List<BareJid> all = new ArrayList<>(contacts.size() + 1);
        all.add(account);
        all.addAll(contacts);
        return all;
    }

    boolean isSubscriber(BareJid account, BareJid watcher) {
        return account.equals(watcher) || subscriptions.isSubscriber(account, watcher);
    }

    /** Returns whether another session can see this one, given the {@link #subscribers} of its account. */
    boolean isVisible(FullJid jid, List<BareJid> subscribers) {
        return subscribers.size() > 1 || hasOtherResource(jid);
    }

    boolean hasOtherResource(FullJid jid) {
        return directory.bindings(jid.bareJid().toString()).stream()
                .anyMatch(each -> !each.resource().equals(jid.resource()));
    }

    /** Like {@link #isVisible}, but includes other servers, and former contacts that may not know of their removal yet. */
    boolean mayBeShown(FullJid jid, List<BareJid> subscribers) {
        return isVisible(jid, subscribers)
                || !subscriptions.otherSubscribers(jid.bareJid()).isEmpty()
                || !subscriptions.recentChanges(jid.bareJid()).isEmpty();
    }
}
