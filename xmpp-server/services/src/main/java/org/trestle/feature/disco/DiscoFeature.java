package org.trestle.feature.disco;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.feature.AccountDiscoNodeProvider;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Implements XEP-0030 for the server, its nodes and its accounts, with the forms of XEP-0128. The items of the server
 * are its connected components. The items of an account are its available resources and its PEP nodes. Only requesters
 * that may see the account's presence can list these items; other requesters can only query the PEP nodes to which they
 * have access.
 */
public final class DiscoFeature implements Feature {
    static final String INFO = DiscoInfo.INFO;
    static final String ITEMS = "http://jabber.org/protocol/disco#items";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0030", "Service Discovery", "2.5.0");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(info(), new ImplementedSpecification("XEP-0128", "Service Discovery Extensions", "1.0.1"));
    }

    @Override
    public void install(FeatureContext context) {
        context.discovery()
                .identity(
                        new DiscoInfo.Identity("server", "im", context.product().name()));
        context.discovery().items(domain -> components(context, false));
        context.iq(
                Iq.Type.GET,
                "query",
                INFO,
                IqHandlerScope.SERVER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                request -> serverInfo(context, request));
        context.iq(
                Iq.Type.GET,
                "query",
                ITEMS,
                IqHandlerScope.SERVER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                request -> serverItems(context, request));
        for (IqHandlerScope scope : List.of(IqHandlerScope.ACCOUNT, IqHandlerScope.SUBSCRIBER)) {
            context.iq(
                    Iq.Type.GET,
                    "query",
                    INFO,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    orNode(context, request -> accountInfo(context, request)));
            context.iq(
                    Iq.Type.GET,
                    "query",
                    ITEMS,
                    scope,
                    AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                    orNode(context, request -> accountItems(context, request)));
        }
        IqHandler hiddenInfo = request -> request.refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        IqHandler hiddenItems = request -> answer(request, node(request), List.<DiscoInfo.Item>of());
        context.iq(
                Iq.Type.GET,
                "query",
                INFO,
                IqHandlerScope.STRANGER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                forStranger(context, hiddenInfo));
        context.iq(
                Iq.Type.GET,
                "query",
                ITEMS,
                IqHandlerScope.STRANGER,
                AccessRule.AUTHENTICATED.costing(RequestCost.MEMORY),
                forStranger(context, hiddenItems));
        for (IqHandlerScope scope : List.of(IqHandlerScope.SERVER, IqHandlerScope.ACCOUNT)) {
            context.disco(INFO, scope);
            context.disco(ITEMS, scope);
        }
    }

    private static List<DiscoInfo.Item> components(FeatureContext context, boolean gateways) {
        ComponentNames names = context.services().componentNames();
        return context.components().get().stream()
                .filter(domain -> names.isGateway(domain) == gateways)
                .map(domain -> new DiscoInfo.Item(domain, null, null))
                .toList();
    }

    private static void serverInfo(FeatureContext context, IqRequest request) {
        String node = node(request);
        Jid to = request.iq().to();
        answer(
                request,
                node,
                node == null
                        ? context.discovery().server(to == null ? "" : to.domain())
                        : context.discovery().ask(nodes -> nodes.description(node, request)));
    }

    private static void serverItems(FeatureContext context, IqRequest request) {
        String node = node(request);
        Jid to = request.iq().to();
        List<DiscoInfo.Item> items = node == null
                ? itemsOf(context, to == null ? "" : to.domain(), request.iq().from())
                : context.discovery().<List<DiscoInfo.Item>>ask(nodes -> nodes.items(node, request));
        if (items == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND));
        } else {
            answer(request, node, items);
        }
    }

    /** Lists the gateways last, because clients use the first service that offers rooms or uploads. */
    private static List<DiscoInfo.Item> itemsOf(FeatureContext context, String domain, @Nullable Jid requester) {
        return Stream.concat(context.discovery().serverItems(domain).stream(), components(context, true).stream())
                .filter(item -> requester == null || context.reach().mayReach(requester, Jid.of(item.jid())))
                .toList();
    }

    private static void accountInfo(FeatureContext context, IqRequest request) {
        Jid account = request.iq().to();
        String type = accountType(context.services().accounts(), String.valueOf(account));
        answer(
                request,
                null,
                context.discovery().account(String.valueOf(account), new DiscoInfo.Identity("account", type, null)));
    }

    /**
     * Returns the identity type of an account. XEP-0175 5 requires the type {@code anonymous} for a user without an
     * account.
     */
    private static String accountType(Accounts accounts, String jid) {
        if (accounts.isAnonymous(jid)) {
            return "anonymous";
        }
        return accounts.isAdmin(jid) ? "admin" : "registered";
    }

    private static void accountItems(FeatureContext context, IqRequest request) {
        Jid account = request.iq().to();
        List<DiscoInfo.Item> items = new ArrayList<>();
        if (account != null) {
            for (Binding binding : context.services().cluster().directory().bindings(account.toString())) {
                if (SessionAvailabilityCodec.isAvailable(binding)) {
                    items.add(new DiscoInfo.Item(account + "/" + binding.resource(), null, null));
                }
            }
        }
        AccountDiscoNodeProvider nodes = context.discovery().accountNodes();
        if (nodes == null) {
            answer(request, null, items);
        } else {
            nodes.listNodes(request, query(null, items).children());
        }
    }

    private static void answer(IqRequest request, @Nullable String node, @Nullable DiscoInfo description) {
        if (description == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND));
            return;
        }
        request.answer(description.query(node));
    }

    private static void answer(IqRequest request, @Nullable String node, List<DiscoInfo.Item> items) {
        request.answer(query(node, items));
    }

    private static Element query(@Nullable String node, List<DiscoInfo.Item> items) {
        Element.Builder query = Element.of("query", ITEMS).attribute("node", node);
        for (DiscoInfo.Item item : items) {
            query.child(Element.of("item", ITEMS)
                    .attribute("jid", item.jid())
                    .attribute("node", item.node())
                    .attribute("name", item.name())
                    .build());
        }
        return query.build();
    }

    private static @Nullable String node(IqRequest request) {
        String node = request.element().attribute("node");
        return node == null || node.isEmpty() ? null : node;
    }

    /**
     * Wraps a handler for discovery requests to an account. A request without a {@code node} attribute goes to
     * {@code handler}, and a request with one goes to the provider of PEP nodes.
     */
    private static IqHandler orNode(FeatureContext context, IqHandler handler) {
        return request -> {
            String node = node(request);
            AccountDiscoNodeProvider nodes = context.discovery().accountNodes();
            if (node == null) {
                handler.handle(request);
            } else if (nodes != null) {
                nodes.describeNode(request, node);
            } else {
                request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND));
            }
        };
    }

    /**
     * Returns the handler for a requester that may not see the account's presence. Unless the requester may read the PEP
     * node that it names, {@code hidden} answers as if the account did not exist (XEP-0030 8).
     */
    private static IqHandler forStranger(FeatureContext context, IqHandler hidden) {
        IqHandler handler = orNode(context, hidden);
        return request -> handler.handle(new IqRequest(request.iq(), request.element(), reply -> {
            if (isNotFound(reply)) {
                hidden.handle(request);
            } else {
                request.reply().accept(reply);
            }
        }));
    }

    private static boolean isNotFound(Stanza reply) {
        Element error = reply.isError() ? reply.content().child("error", Namespaces.CLIENT) : null;
        return error != null && error.child(Condition.ITEM_NOT_FOUND.elementName(), Namespaces.STANZA_ERRORS) != null;
    }
}
