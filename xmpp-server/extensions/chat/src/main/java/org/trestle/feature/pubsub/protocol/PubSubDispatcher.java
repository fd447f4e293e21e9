package org.trestle.feature.pubsub.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.notify.LazyPresenceSubscriptions;
import org.trestle.feature.pubsub.store.AccountPubSubTransaction;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubIndexStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Dispatches each XEP-0060 request to the operation that handles it. The operation runs in a transaction on the records
 * of the account that created the pubsub node.
 */
public final class PubSubDispatcher {
    private final FeatureContext context;
    private final PubSubIndexStore index;
    private final PubSubIqTransactionRunner runner;

    public PubSubDispatcher(FeatureContext context, PubSubIndexStore index, PubSubIqTransactionRunner runner) {
        this.context = context;
        this.index = index;
        this.runner = runner;
    }

    /** Handles a request to an account (PEP) or to a service domain. Runs on the sender's event loop. */
    public void handle(IqRequest iq) {
        Jid service = Objects.requireNonNull(iq.iq().to());
        Jid sender = PubSubIqTransactionRunner.sender(iq);
        boolean isSet = iq.iq().type() == Iq.Type.SET;
        if (isSet
                && isLocal(sender)
                && context.services().accounts().isTemporary(sender.bare().toString())) {
            iq.refuse(context.services().reported(iq.iq(), AccountsOnlyIqHandler.REFUSAL));
            return;
        }
        String generatedId = isSet ? runner.generatedId(iq) : "";
        runner.submit(iq, loop -> {
            try {
                PubSubRequest request = PubSubRequest.parse(iq, generatedId);
                return dispatch(iq, request, service, loop);
            } catch (StanzaErrorException refused) {
                return CompletableFuture.failedFuture(refused);
            }
        });
    }

    private boolean isLocal(Jid sender) {
        return sender.local() != null && context.services().domains().test(sender.domain());
    }

    private CompletionStage<Optional<Element>> dispatch(IqRequest iq, PubSubRequest request, Jid service, Executor loop)
            throws StanzaErrorException {
        return switch (request.operation()) {
            case "get owner default" ->
                CompletableFuture.completedFuture(OwnerOperations.defaults(
                        request, service instanceof BareJid ? PubSubConfig.PEP_DEFAULT : PubSubConfig.SERVICE_DEFAULT));
            case "get options", "set options", "get default" -> throw PubSubErrors.unsupported("subscription-options");
            case "get subscriptions", "get affiliations" -> ownEntries(iq, request, service, loop);
            default -> transact(iq, request, service, loop, 1);
        };
    }

    /** Repeats a refused request if its node was created or deleted meanwhile, because another account then stores it. */
    private CompletionStage<Optional<Element>> transact(
            IqRequest iq, PubSubRequest request, Jid service, Executor loop, int attempt) throws StanzaErrorException {
        BareJid account = account(request, service);
        return runner.transact(
                        iq, account, loop, transaction -> operate(new NodeRepository(transaction, service), request))
                .exceptionallyComposeAsync(
                        failure -> {
                            try {
                                return attempt < OptimisticUpdate.MAX_ATTEMPTS
                                                && isAboutExistence(failure)
                                                && !account.equals(account(request, service))
                                        ? transact(iq, request, service, loop, attempt + 1)
                                        : CompletableFuture.failedFuture(failure);
                            } catch (StanzaErrorException refused) {
                                return CompletableFuture.failedFuture(refused);
                            }
                        },
                        loop);
    }

    private static boolean isAboutExistence(Throwable failure) {
        return FailureCauses.cause(failure) instanceof StanzaErrorException refused
                && Set.of(StanzaError.Condition.ITEM_NOT_FOUND, StanzaError.Condition.CONFLICT)
                        .contains(refused.error().condition());
    }

    /**
     * Returns the account in whose records the requested pubsub node is stored. A node at a pubsub service is stored
     * with the account that creates it.
     */
    private BareJid account(PubSubRequest request, Jid service) throws StanzaErrorException {
        if (service instanceof BareJid account) {
            return account;
        }
        BareJid creator = index.creator(service, request.newNode());
        boolean creates = request.operation().equals("set create");
        if (creator != null && !creates) {
            return creator;
        }
        if ((creates || request.operation().equals("set publish")) && isLocal(request.sender())) {
            return (BareJid) request.sender().bare();
        }
        throw creates
                ? PubSubErrors.forbidden("only the accounts of this server may create nodes")
                : PubSubErrors.noSuchNode();
    }

    private Optional<Element> operate(NodeRepository nodes, PubSubRequest request) throws StanzaErrorException {
        LazyPresenceSubscriptions contacts =
                new LazyPresenceSubscriptions(context, nodes.transaction().account());
        ItemOperations items = new ItemOperations(nodes, request, contacts);
        SubscriberOperations subscriber = new SubscriberOperations(nodes, request, contacts);
        OwnerOperations owner = new OwnerOperations(nodes, request, contacts);
        return switch (request.operation()) {
            case "set publish" -> items.publish();
            case "set retract" -> items.retract();
            case "get items" -> items.retrieve();
            case "set subscribe" ->
                subscriber.subscribe(
                        context.services().principalOf(request.sender()).type());
            case "set unsubscribe" -> subscriber.unsubscribe();
            case "set create" -> owner.create();
            case "get owner configure" -> owner.configuration();
            case "set owner configure" -> owner.configure();
            case "set owner delete" -> owner.delete();
            case "set owner purge" -> owner.purge();
            case "get owner subscriptions" -> owner.subscriptions();
            case "set owner subscriptions" -> owner.setSubscriptions();
            case "get owner affiliations" -> owner.affiliations();
            case "set owner affiliations" -> owner.setAffiliations();
            default ->
                throw PubSubErrors.badRequest(
                        "this is not an operation of XEP-0060, or the IQ has the wrong type for it");
        };
    }

    /**
     * Lists the sender's own subscriptions or affiliations. At a pubsub service this may read the records of several
     * accounts, because each node is stored with the account that created it.
     */
    private CompletionStage<Optional<Element>> ownEntries(
            IqRequest iq, PubSubRequest request, Jid service, Executor loop) {
        Set<BareJid> accounts = service instanceof BareJid account
                ? Set.of(account)
                : index.creatorsOfNodesInvolving(service, request.sender());
        List<Element> entries = new ArrayList<>();
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (BareJid account : accounts) {
            AccountPubSubTransaction.Work<List<Element>> work = transaction -> new SubscriberOperations(
                            new NodeRepository(transaction, service),
                            request,
                            new LazyPresenceSubscriptions(context, account))
                    .ownEntries();
            steps = steps.thenCompose(done -> entries.size() >= PubSubLimits.MAX_SUBSCRIPTIONS
                    ? CompletableFuture.completedFuture(null)
                    : runner.transact(iq, account, loop, work).thenAccept(entries::addAll));
        }
        return steps.thenApply(done -> SubscriberOperations.listing(request, entries));
    }
}
