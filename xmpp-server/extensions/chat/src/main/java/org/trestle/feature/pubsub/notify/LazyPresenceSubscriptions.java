package org.trestle.feature.pubsub.notify;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PresenceSubscribers;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureContext;

/** The presence subscriptions of one account. The roster is read at most once, and only if necessary. Not thread-safe. */
public final class LazyPresenceSubscriptions implements PresenceSubscribers {
    private final FeatureContext context;
    private final BareJid account;
    private @Nullable Map<Jid, List<String>> subscribers;

    public LazyPresenceSubscriptions(FeatureContext context, BareJid account) {
        this.context = context;
        this.account = account;
    }

    @Override
    public boolean contains(Jid bareJid) {
        return context.presence().get().isSubscriber(account, bareJid);
    }

    @Override
    public Map<Jid, List<String>> groups() {
        if (subscribers == null) {
            subscribers = contacts("from");
        }
        return subscribers;
    }

    /** Returns the contacts to whose presence the account is subscribed. */
    Set<Jid> publishers() {
        return contacts("to").keySet();
    }

    private Map<Jid, List<String>> contacts(String direction) {
        Map<Jid, List<String>> contacts = new LinkedHashMap<>();
        for (Element item : context.roster(account).children()) {
            String subscription = item.attribute("subscription");
            if (direction.equals(subscription) || "both".equals(subscription)) {
                contacts.put(
                        Jid.of(Objects.requireNonNull(item.attribute("jid"))),
                        item.children().stream().map(Element::text).toList());
            }
        }
        return contacts;
    }
}
