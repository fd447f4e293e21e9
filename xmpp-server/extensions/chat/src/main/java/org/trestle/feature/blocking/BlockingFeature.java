package org.trestle.feature.blocking;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.session.UserSession;

/** Implements XEP-0191. Each account has a replicated block list, which all nodes enforce. */
public final class BlockingFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:blocking";

    /** Handles what else a block request contains. */
    @FunctionalInterface
    public interface BlockListener {
        /**
         * Called on any thread when the addresses have been blocked. The request is answered when the result completes, with
         * the error of a {@code StanzaErrorException} if it fails.
         */
        CompletionStage<?> blocked(UserSession sender, Element block);
    }

    private BlockListener listener = (sender, block) -> CompletableFuture.completedFuture(null);

    /** Sets the one listener. Must be called while the features are being installed. */
    public void afterBlock(BlockListener installed) {
        listener = installed;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0191", "Blocking Command", "1.3");
    }

    @Override
    public void install(FeatureContext context) {
        Tables tables = context.services().cluster().tables();
        BlockListCache lists = new BlockListCache(tables);
        BlockListNotifier pushes = new BlockListNotifier(context);
        context.untilClosed(lists.watch(pushes));
        context.route().filter(lists);
        context.route().blockLists(lists::blocks);
        BlockListWriter writer = new BlockListWriter(context.services());
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.iq(
                Iq.Type.GET,
                "blocklist",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                request -> {
                    pushes.subscribe(request.iq().from());
                    request.answer(items(
                            "blocklist",
                            account(request) == null
                                    ? Set.of()
                                    : list(tables, request).jids()));
                });

        context.iq(
                Iq.Type.SET,
                "block",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.REGISTERED.costing(RequestCost.REPLICATED_WRITE),
                request -> block(writer, request));
        context.iq(
                Iq.Type.SET,
                "unblock",
                NAMESPACE,
                IqHandlerScope.ACCOUNT,
                AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE),
                request -> unblock(writer, request));
    }

    static Element items(String name, Set<Jid> jids) {
        Element.Builder list = Element.of(name, NAMESPACE);
        for (Jid jid : jids) {
            list.child(Element.of("item", NAMESPACE)
                    .attribute("jid", jid.toString())
                    .build());
        }
        return list.build();
    }

    private static @Nullable BareJid account(IqRequest request) {
        Jid from = request.iq().from();
        return from != null && from.bare() instanceof BareJid account ? account : null;
    }

    private static BlockList list(Tables tables, IqRequest request) {
        BareJid account = account(request);
        return account == null ? BlockList.EMPTY : BlockList.of(tables.get(BlockListCache.TABLE, account.toString()));
    }

    private void block(BlockListWriter writer, IqRequest request) {
        Set<Jid> jids = named(request);
        if (jids == null) {
            return;
        }
        if (jids.isEmpty()) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "there is no item to block"));
            return;
        }
        writer.write(request, list -> list.with(jids), sender -> listener.blocked(sender, request.element()));
    }

    private static void unblock(BlockListWriter writer, IqRequest request) {
        Set<Jid> jids = named(request);
        if (jids != null) {
            writer.write(request, list -> list.without(jids));
        }
    }

    /** Returns the JIDs in the request. If one is invalid, refuses the request and returns null. */
    private static @Nullable Set<Jid> named(IqRequest request) {
        Set<Jid> jids = new LinkedHashSet<>();
        for (Element item : request.element().children()) {
            if (item.is("item", NAMESPACE)) {
                String text = item.attribute("jid");
                Jid jid = text == null ? null : Jid.parse(text);
                if (jid == null) {
                    request.refuse(StanzaError.of(
                            text == null ? Condition.BAD_REQUEST : Condition.JID_MALFORMED,
                            "the attribute 'jid' of an item is " + (text == null ? "missing" : "not a JID")));
                    return null;
                }
                jids.add(jid);
            }
        }
        return jids;
    }
}
