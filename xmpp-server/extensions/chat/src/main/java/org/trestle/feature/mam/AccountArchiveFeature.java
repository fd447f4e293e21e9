package org.trestle.feature.mam;

import static org.trestle.xmpp.archive.ArchiveRequest.NAMESPACE;

import java.util.List;
import java.util.Set;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.archive.ArchiveRequest;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqHandlerScope;

/**
 * Implements XEP-0313 and XEP-0441 for accounts.
 */
public final class AccountArchiveFeature implements Feature {
    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0441", "Message Archive Management Preferences", "0.2.0");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(
                info(),
                new ImplementedSpecification("XEP-0334", "Message Processing Hints", "1.0.0"),
                new ImplementedSpecification("XEP-0353", "Jingle Message Initiation", "0.8.0"));
    }

    @Override
    public void install(FeatureContext context) {
        ArchivePreferenceStore preferences = new ArchivePreferenceStore(context.services());
        ArchivePolicy policy = new ArchivePolicy(context, preferences);
        AccountArchiveStore store = new AccountArchiveStore(context.services(), context.storedMessages());
        context.untilClosed(store::close);
        context.whileSessionsRemain(context.services().store().listen(new ArchivedMessageListener(context, store)));
        context.route().archiver(new AccountArchiver(context, policy, store));
        context.discovery()
                .accountInfo(jid -> Jid.parse(jid) instanceof BareJid account && policy.hasArchive(account)
                        ? new DiscoInfo(List.of(), Set.copyOf(ArchiveRequest.FEATURES), List.of())
                        : null);

        ArchiveRequestHandler requests = new ArchiveRequestHandler(context, policy, preferences);
        context.storedMessages().archives(requests);
        IqHandler forbidden = request -> request.refuse(StanzaError.of(
                policy.isEnabled() ? StanzaError.Condition.FORBIDDEN : StanzaError.Condition.SERVICE_UNAVAILABLE));
        IqHandler form = requests.forOwner((request, session) -> request.answer(ArchiveRequest.form()));
        register(context, Iq.Type.SET, "query", requests.forOwner(requests::query), forbidden);
        register(context, Iq.Type.GET, "query", form, forbidden);
        register(context, Iq.Type.GET, "metadata", requests.forOwner(requests::metadata), forbidden);
        register(context, Iq.Type.GET, "prefs", requests.forOwner(requests::getPreferences), forbidden);
        register(context, Iq.Type.SET, "prefs", requests.forOwner(requests::setPreferences), forbidden);
    }

    /**
     * Registers one IQ handler for the account's owner, and another for all other senders. The other senders get the
     * same refusal whether or not the account exists.
     */
    private static void register(FeatureContext context, Iq.Type type, String name, IqHandler owner, IqHandler others) {
        context.iq(type, name, NAMESPACE, IqHandlerScope.ACCOUNT, AccessRule.LOCAL.costing(RequestCost.STORE), owner);
        context.iq(
                type,
                name,
                NAMESPACE,
                IqHandlerScope.SUBSCRIBER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                others);
        context.iq(
                type,
                name,
                NAMESPACE,
                IqHandlerScope.STRANGER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                others);
    }
}
