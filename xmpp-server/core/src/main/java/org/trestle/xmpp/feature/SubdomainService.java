package org.trestle.xmpp.feature;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.FailureCauses;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/**
 * A service that answers IQ requests at a fixed subdomain of each local domain, such as {@code upload.example.com}.
 * Anyone may send it service discovery requests; all other requests are accepted only from registered local accounts,
 * and optionally from gateways.
 */
public final class SubdomainService implements ServiceDomainStanzaHandler {
    private static final String ITEMS = "http://jabber.org/protocol/disco#items";

    private final FeatureContext context;
    private final String prefix;
    private final String namespace;
    private final boolean servesGateways;
    private final Supplier<@Nullable DiscoInfo> description;
    private final BiConsumer<IqRequest, Jid> handler;

    private SubdomainService(
            FeatureContext context,
            String label,
            String namespace,
            boolean servesGateways,
            Supplier<@Nullable DiscoInfo> description,
            BiConsumer<IqRequest, Jid> handler) {
        this.context = context;
        this.prefix = label + ".";
        this.namespace = namespace;
        this.servesGateways = servesGateways;
        this.description = description;
        this.handler = handler;
    }

    /**
     * Installs a service at the subdomain {@code label} of each local domain, and lists the service in the disco#items
     * of that local domain.
     *
     * @param description returns the service's disco#info, or null while the service is not offered
     * @param handler receives each request in {@code namespace}, together with the sender's bare JID or the gateway's
     *     domain
     */
    public static void install(
            FeatureContext context,
            String label,
            String namespace,
            boolean servesGateways,
            Supplier<@Nullable DiscoInfo> description,
            BiConsumer<IqRequest, Jid> handler) {
        SubdomainService service =
                new SubdomainService(context, label, namespace, servesGateways, description, handler);
        context.serve(label, AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE), service);
        context.discovery().items(service::items);
    }

    private List<DiscoInfo.Item> items(String domain) {
        DiscoInfo info = description.get();
        String address = prefix + domain;
        boolean taken = context.services().domains().test(address)
                || context.components().get().contains(address);
        return info == null || taken
                ? List.of()
                : List.of(new DiscoInfo.Item(
                        address, null, info.identities().get(0).name()));
    }

    @Override
    public boolean serves(String domain) {
        return domain.startsWith(prefix) && context.services().domains().test(domain.substring(prefix.length()));
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        DiscoInfo info = description.get();
        if (stanza instanceof Iq iq && iq.isRequest() && info != null && to instanceof DomainJid) {
            List<Element> children = iq.children();
            if (children.size() == 1) {
                dispatch(new IqRequest(iq, children.get(0), this::send), info);
            } else {
                send(StanzaError.of(StanzaError.Condition.BAD_REQUEST).error(iq));
            }
        } else if (!(stanza instanceof Presence)) {
            send(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE).error(stanza));
        }
    }

    private void send(@Nullable Stanza reply) {
        if (reply != null) {
            context.router().route(reply, null);
        }
    }

    private void dispatch(IqRequest request, DiscoInfo info) {
        Element query = request.element();
        Jid from = request.iq().from();
        boolean get = request.iq().type() == Iq.Type.GET;
        if (get && (query.is("query", DiscoInfo.INFO) || query.is("query", ITEMS))) {
            String node = query.attribute("node");
            if (node != null && !node.isEmpty()) {
                request.refuse(StanzaError.of(StanzaError.Condition.ITEM_NOT_FOUND));
            } else {
                request.answer(
                        query.is("query", ITEMS) ? Element.of("query", ITEMS).build() : info.query(null));
            }
        } else if (!query.namespace().equals(namespace)) {
            request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
        } else if (from instanceof FullJid sender
                && isRegistered(sender.bareJid().toString())) {
            handler.accept(request, sender.bareJid());
        } else if (servesGateways
                && from != null
                && context.services().componentNames().isGateway(from.domain())) {
            handler.accept(request, DomainJid.of(from.domain()));
        } else {
            request.refuse(StanzaError.of(
                    StanzaError.Condition.FORBIDDEN, "only the registered users of this server may use this service"));
        }
    }

    private boolean isRegistered(String account) {
        Accounts accounts = context.services().accounts();
        return accounts.isRegistered(account);
    }

    /** Converts the failure of a {@link FileTransferEndpoints} operation into the stanza error for the client. */
    public static StanzaError errorOf(Throwable failure) {
        return FailureCauses.cause(failure) instanceof StanzaErrorException refused
                ? refused.error()
                : StanzaError.of(
                        StanzaError.Condition.RESOURCE_CONSTRAINT,
                        "the server cannot handle this request now; retry in a moment");
    }
}
