package org.trestle.feature.pubsub.protocol;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.notify.LazyPresenceSubscriptions;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AccountDiscoNodeProvider;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.IqRequest;

/** Describes PEP and the publish-subscribe service, and their nodes and items, in service discovery (XEP-0060 5). */
public final class PubSubDiscovery implements AccountDiscoNodeProvider {
    static final String ITEMS = "http://jabber.org/protocol/disco#items";

    /** The features of XEP-0060 10 that PEP and the service have in common. */
    private static final List<String> COMMON_FEATURES = List.of(
            "access-open",
            "access-presence",
            "access-roster",
            "access-whitelist",
            "auto-create",
            "config-node",
            "config-node-max",
            "create-and-configure",
            "create-nodes",
            "delete-items",
            "delete-nodes",
            "instant-nodes",
            "item-ids",
            "last-published",
            "manage-subscriptions",
            "member-affiliation",
            "meta-data",
            "modify-affiliations",
            "multi-items",
            "outcast-affiliation",
            "persistent-items",
            "publish",
            "publish-only-affiliation",
            "publish-options",
            "publisher-affiliation",
            "purge-nodes",
            "retract-items",
            "retrieve-affiliations",
            "retrieve-default",
            "retrieve-items",
            "retrieve-subscriptions",
            "rsm",
            "subscribe",
            "subscription-notifications");

    private static final List<String> PEP_FEATURES =
            List.of("auto-subscribe", "filtered-notifications", "presence-notifications", "presence-subscribe");

    private static final int MAX_LISTED_NODES = 1000;

    private static final List<PubSubOption> METADATA = List.of(
            PubSubOption.TITLE,
            PubSubOption.DESCRIPTION,
            PubSubOption.TYPE,
            PubSubOption.LANGUAGE,
            PubSubOption.ACCESS_MODEL,
            PubSubOption.PUBLISH_MODEL,
            PubSubOption.MAX_ITEMS,
            PubSubOption.PERSIST_ITEMS);

    private final FeatureContext context;
    private final PubSubStore store;
    private final PubSubIqTransactionRunner runner;

    public PubSubDiscovery(FeatureContext context, PubSubStore store, PubSubIqTransactionRunner runner) {
        this.context = context;
        this.store = store;
        this.runner = runner;
    }

    /**
     * Returns the disco#info features of an account's PEP service if {@code personal} is true, and otherwise those of
     * the publish-subscribe service.
     */
    public static Set<String> features(boolean personal) {
        Set<String> features = new TreeSet<>(List.of(PubSubNamespaces.PUBSUB, ResultSetPage.NAMESPACE));
        Stream.concat(COMMON_FEATURES.stream(), personal ? PEP_FEATURES.stream() : Stream.empty())
                .forEach(each -> features.add(PubSubNamespaces.PUBSUB + "#" + each));
        return features;
    }

    @Override
    public void describeNode(IqRequest request, String node) {
        runner.run(request, transaction -> describe(NodeRepository.personal(transaction), node, request));
    }

    @Override
    public void listNodes(IqRequest request, List<Element> resources) {
        runner.run(request, transaction -> {
            LazyPresenceSubscriptions contacts = new LazyPresenceSubscriptions(context, transaction.account());
            Element.Builder query = query(null, resources);
            for (PubSubNode node : NodeRepository.personal(transaction).nodes(name -> true)) {
                if (node.isReadableBy(PubSubIqTransactionRunner.sender(request), contacts)) {
                    query.child(item(transaction.account())
                            .attribute("node", node.name())
                            .build());
                }
            }
            return Optional.of(query.build());
        });
    }

    /** Answers a disco#info or disco#items request to a service domain. */
    void handleServiceRequest(IqRequest request, Jid service) {
        String node = request.element().attribute("node");
        if (node != null && !node.isEmpty()) {
            runner.submit(request, loop -> {
                BareJid creator = store.index().creator(service, node);
                return creator == null
                        ? CompletableFuture.failedFuture(PubSubErrors.noSuchNode())
                        : runner.transact(
                                request,
                                creator,
                                loop,
                                transaction -> describe(new NodeRepository(transaction, service), node, request));
            });
        } else if (request.element().namespace().equals(DiscoInfo.INFO)) {
            Set<String> features = features(false);
            features.addAll(List.of(DiscoInfo.INFO, ITEMS));
            request.answer(new DiscoInfo(new DiscoInfo.Identity("pubsub", "service", "Publish-subscribe"), features)
                    .query(null));
        } else {
            listServiceNodes(request, service);
        }
    }

    private void listServiceNodes(IqRequest request, Jid service) {
        try {
            ResultSetPage<String> page = ResultSetPage.of(
                            request.element(), store.index().names(service), name -> true, name -> name)
                    .atMost(MAX_LISTED_NODES);
            boolean isPaged = request.element().child("set", ResultSetPage.NAMESPACE) != null
                    || page.items().size() < page.all().size();
            List<Element> items = page.items().stream()
                    .map(name -> item(service).attribute("node", name).build())
                    .toList();
            request.answer(query(null, items).child(isPaged ? page.set() : null).build());
        } catch (StanzaErrorException refused) {
            request.refuse(refused.error());
        }
    }

    /**
     * Answers a disco#items or disco#info request for one pubsub node. If the sender may not read a PEP node, the
     * answer is the same as if the node did not exist.
     */
    private Optional<Element> describe(NodeRepository nodes, String name, IqRequest request)
            throws StanzaErrorException {
        PubSubNode node = nodes.require(name);
        Jid sender = PubSubIqTransactionRunner.sender(request);
        LazyPresenceSubscriptions contacts = new LazyPresenceSubscriptions(context, node.creator());
        boolean isReadable = node.isReadableBy(sender, contacts);
        if (nodes.isPersonal() && !isReadable) {
            throw PubSubErrors.noSuchNode();
        }
        if (request.element().namespace().equals(ITEMS)) {
            node.requireReadableBy(sender, contacts);
            return Optional.of(query(
                            name,
                            nodes.keys(node).stream()
                                    .map(key -> item(nodes.service())
                                            .attribute("name", key.id())
                                            .build())
                                    .toList())
                    .build());
        }
        List<DataForm> metadata = isReadable ? List.of(metadata(node)) : List.of();
        return Optional.of(new DiscoInfo(
                        List.of(new DiscoInfo.Identity("pubsub", "leaf", null)),
                        Set.of(PubSubNamespaces.PUBSUB),
                        metadata)
                .query(name));
    }

    private static DataForm metadata(PubSubNode node) {
        List<Field> fields = new ArrayList<>();
        METADATA.forEach(
                option -> fields.add(Field.result(option.field(), node.config().list(option))));
        if (node.hasCreator()) {
            fields.add(Field.result("pubsub#creator", List.of(node.creator().toString())));
        }
        fields.add(Field.result(
                "pubsub#creation_date",
                List.of(Instant.ofEpochMilli(node.createdMillis()).toString())));
        fields.add(Field.result(
                "pubsub#num_subscribers",
                List.of(Integer.toString(node.subscriptions().size()))));
        return DataForm.result(PubSubNamespaces.PUBSUB + "#meta-data", fields);
    }

    private static Element.Builder item(Jid jid) {
        return Element.of("item", ITEMS).attribute("jid", jid.toString());
    }

    private static Element.Builder query(@Nullable String node, List<Element> items) {
        Element.Builder query = Element.of("query", ITEMS).attribute("node", node);
        items.forEach(query::child);
        return query;
    }
}
