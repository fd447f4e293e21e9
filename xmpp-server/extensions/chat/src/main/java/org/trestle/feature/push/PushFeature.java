package org.trestle.feature.push;

import java.util.List;
import java.util.Set;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/** Implements the server's side of XEP-0357. A notification contains neither the sender nor the text unless an operator enables that. */
final class PushFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:push:0";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0357", "Push Notifications", "0.4.1");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        PushRegistrationStore store =
                new PushRegistrationStore(services.cluster().tables());
        PushPublisher publisher = new PushPublisher(context, store);
        PushTriggers triggers =
                new PushTriggers(store, publisher, services.cluster().directory());
        PushEnableDisableHandler requests = new PushEnableDisableHandler(context, store);
        context.untilClosed(store.watch());
        context.discovery().accountInfo(account -> new DiscoInfo(List.of(), Set.of(NAMESPACE), List.of()));
        context.iq(
                Iq.Type.SET,
                "enable",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.REGISTERED.costing(RequestCost.REPLICATED_WRITE),
                requests::enable);
        context.iq(
                Iq.Type.SET,
                "disable",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                requests::disable);
        context.iqResponses(
                PushPublisher.ID_PREFIX, AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY), publisher::answered);
        context.wakeup(triggers);
        context.storedMessages().listen((account, message, offline) -> triggers.stored(account, message));
        context.route().filter((stanza, source) -> {
            // The type is checked first, so that the content of a chat message is not parsed.
            if (stanza instanceof Message message
                    && message.type() != Message.Type.CHAT
                    && "pubsub".equals(message.content().firstName())) {
                removeIfRevoked(message, store);
            }
            return null;
        });
    }

    /**
     * Removes a push registration if the message is from its push service and announces that the registration is no
     * longer valid (XEP-0357 8).
     */
    private static void removeIfRevoked(Message message, PushRegistrationStore store) {
        Jid service = message.from();
        if (service == null || !(message.to() instanceof BareJid account)) {
            return;
        }
        Element pubsub = message.child("pubsub", PushPublisher.PUBSUB);
        Element affiliation = pubsub == null ? null : pubsub.child("affiliation", PushPublisher.PUBSUB);
        if (pubsub != null && affiliation != null && "none".equals(affiliation.attribute("affiliation"))) {
            String node = pubsub.attribute("node");
            if (store.of(account).stream().anyMatch(each -> each.isFor(service, node))) {
                store.remove(account, service, node, null);
            }
        }
    }
}
