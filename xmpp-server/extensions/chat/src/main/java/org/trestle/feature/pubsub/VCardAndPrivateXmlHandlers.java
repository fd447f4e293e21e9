package org.trestle.feature.pubsub;

import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.pubsub.bookmarks.PrivateXml;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.notify.LazyPresenceSubscriptions;
import org.trestle.feature.pubsub.protocol.PubSubIqTransactionRunner;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.vcard.AccountVCard;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;

/** Handles the IQs for vCards (XEP-0054, XEP-0292) and private XML (XEP-0049). */
record VCardAndPrivateXmlHandlers(FeatureContext context, PubSubIqTransactionRunner runner) {

    void install() {
        for (IqHandlerScope scope : PubSubFeature.ACCOUNT_SCOPES) {
            context.iq(
                    Iq.Type.GET,
                    "vCard",
                    AccountVCard.NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    request -> getVCard(request, AccountVCard::read));
            context.iq(
                    Iq.Type.GET,
                    "vcard",
                    AccountVCard.VCARD4_NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    request -> getVCard(request, AccountVCard::readVCard4));
            context.iq(
                    Iq.Type.GET,
                    "query",
                    PrivateXml.NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    ownerOnly(scope, this::getPrivate));
            context.iq(
                    Iq.Type.SET,
                    "vCard",
                    AccountVCard.NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    ownerOnly(scope, writer(AccountVCard::write)));
            context.iq(
                    Iq.Type.SET,
                    "vcard",
                    AccountVCard.VCARD4_NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    ownerOnly(scope, writer(AccountVCard::writeVCard4)));
            context.iq(
                    Iq.Type.SET,
                    "query",
                    PrivateXml.NAMESPACE,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    ownerOnly(scope, writer(PrivateXml::set)));
        }
    }

    private static IqHandler ownerOnly(IqHandlerScope scope, IqHandler handler) {
        return scope == IqHandlerScope.ACCOUNT
                ? handler
                : request -> request.refuse(StanzaError.of(Condition.FORBIDDEN, "only the account itself may do this"));
    }

    private interface ElementWriter {
        void write(AccountPubSubTransaction transaction, Element element) throws StanzaErrorException;
    }

    private IqHandler writer(ElementWriter writer) {
        return new AccountsOnlyIqHandler(
                context.services(),
                request -> runner.run(request, transaction -> {
                    writer.write(transaction, request.element());
                    return Optional.empty();
                }));
    }

    private void getPrivate(IqRequest request) {
        runner.run(request, transaction -> Optional.of(PrivateXml.get(transaction, request.element())));
    }

    /**
     * Answers a vCard request. A requester other than the owner gets the same error whether the account has no vCard or
     * does not exist (XEP-0054 3.3).
     */
    private void getVCard(
            IqRequest request, BiFunction<AccountPubSubTransaction, Predicate<PubSubNode>, @Nullable Element> reader) {
        Jid sender = PubSubIqTransactionRunner.sender(request);
        runner.run(request, transaction -> {
            LazyPresenceSubscriptions contacts = new LazyPresenceSubscriptions(context, transaction.account());
            Element vcard = reader.apply(transaction, node -> node.isReadableBy(sender, contacts));
            if (vcard == null && !sender.bare().equals(transaction.account())) {
                throw new StanzaErrorException(Condition.SERVICE_UNAVAILABLE, "there is no vCard at this address");
            }
            return Optional.of(
                    vcard != null
                            ? vcard
                            : Element.of(
                                            request.element().name(),
                                            request.element().namespace())
                                    .build());
        });
    }
}
