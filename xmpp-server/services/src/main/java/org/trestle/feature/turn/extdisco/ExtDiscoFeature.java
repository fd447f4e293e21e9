package org.trestle.feature.turn.extdisco;

import java.util.List;
import java.util.Objects;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Logins;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Offer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.feature.ReachPolicy;

/**
 * Implements XEP-0215. Only local users and connected components get an answer, because the credentials give access to
 * the relays.
 */
public final class ExtDiscoFeature implements Feature {
    static final String NAMESPACE = ReachPolicy.RELAY_NAMESPACE;

    /**
     * The external services offered to one group of clients, and the pusher that notifies these clients of changes. One
     * group connects through an edge proxy in the DMZ, and the other connects directly.
     */
    private record Side(ExtDiscoServiceProvider services, ServiceUpdatePusher push) {
        static Side of(FeatureContext context, ExtDiscoServiceProvider services) {
            ServiceUpdatePusher push = new ServiceUpdatePusher(context, services);
            context.untilClosed(services.onChange(push::changed));
            return new Side(services, push);
        }
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0215", "External Service Discovery", "1.0.0");
    }

    @Override
    public void install(FeatureContext context) {
        Side inside = Side.of(context, context.services().services());
        Side outside = Side.of(context, context.services().services().outside());
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.iq(
                Iq.Type.GET,
                "services",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                request -> {
                    if (allowed(context, request)) {
                        boolean isOutside = isOutside(context, request);
                        Side side = isOutside ? outside : inside;
                        // Unsubscribe the requester from the updates for the other kind of connection. A resumed
                        // session may have switched between an edge proxy and a direct connection.
                        (isOutside ? inside : outside).push().forget(request.iq());
                        list(context, side, request);
                    }
                });
        context.iq(
                Iq.Type.GET,
                "credentials",
                NAMESPACE,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                request -> {
                    Element wanted = request.element().child("service", NAMESPACE);
                    IqHandler issuer =
                            wanted == null ? null : context.credentialIssuer(String.valueOf(wanted.attribute("type")));
                    if (issuer != null) {
                        issuer.handle(request);
                    } else if (allowed(context, request)) {
                        Side side = isOutside(context, request) ? outside : inside;
                        credentials(side.services(), request, logins(context, side, request));
                    }
                });
    }

    private static boolean allowed(FeatureContext context, IqRequest request) {
        Jid from = request.iq().from();
        boolean isLocalRequester = from != null && (isAccount(context, from) || isComponent(context, from));
        if (!isLocalRequester) {
            request.refuse(StanzaError.of(Condition.FORBIDDEN));
        }
        return isLocalRequester;
    }

    private static boolean isOutside(FeatureContext context, IqRequest request) {
        Jid from = request.iq().from();
        return from != null && context.services().isOutside(from);
    }

    private static boolean isAccount(FeatureContext context, Jid from) {
        return from.local() != null && context.services().domains().test(from.domain());
    }

    private static boolean isComponent(FeatureContext context, Jid from) {
        return context.components().get().contains(from.domain());
    }

    /** Returns the services with the nearest first. A call bridge states its site, which may differ from its node's. */
    private static List<Offer> offers(FeatureContext context, Side side, IqRequest request) {
        ConnectedPeer session = context.services()
                .localSession(Objects.requireNonNull(request.iq().from()));
        return side.services()
                .offers(
                        session == null ? null : session.connectionPeer().edge(),
                        Objects.requireNonNullElse(request.element().attribute("site"), ""));
    }

    private static void list(FeatureContext context, Side side, IqRequest request) {
        ServiceSelector selector =
                ServiceSelector.of(context, Objects.requireNonNull(request.iq().from()));
        List<Offer> offers = selector.select(offers(context, side, request));
        Logins logins = logins(context, side, request);
        String type = request.element().attribute("type");
        Element.Builder list = Element.of("services", NAMESPACE).attribute("type", type);
        for (Offer offer : offers) {
            if (type == null || type.equals(offer.service().type())) {
                list.child(ServiceElements.element(
                        new Offer(selector.format(offer.service()), offer.site()), logins.of(offer.service())));
            }
        }
        side.push().subscribe(request.iq(), type);
        request.answer(list.build());
    }

    private static void credentials(ExtDiscoServiceProvider services, IqRequest request, Logins logins) {
        List<Element> asked = request.element().children();
        Element wanted = request.element().child("service", NAMESPACE);
        if (wanted == null
                || asked.size() != 1
                || wanted.attribute("host") == null
                || wanted.attribute("type") == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST));
            return;
        }
        List<Service> matching = services.services().stream()
                .filter(service -> matches(service, wanted))
                .toList();
        if (matching.isEmpty()) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND));
            return;
        }
        if (matching.stream().allMatch(service -> logins.of(service) == null)) {
            request.refuse(StanzaError.of(
                    Condition.SERVICE_UNAVAILABLE, "credentials cannot be issued at the moment; try again later"));
            return;
        }
        Element.Builder answer = Element.of("credentials", NAMESPACE);
        matching.forEach(service -> answer.child(ServiceElements.element(service, logins.of(service), null)));
        request.answer(answer.build());
    }

    private static boolean matches(Service service, Element wanted) {
        String port = wanted.attribute("port");
        return service.host().equals(wanted.attribute("host"))
                && service.type().equals(wanted.attribute("type"))
                && (port == null || port.equals(Integer.toString(service.port())));
    }

    /** Issues credentials for the requester's bare JID. {@link #allowed} has verified that the request has a sender. */
    private static Logins logins(FeatureContext context, Side side, IqRequest request) {
        Jid from = Objects.requireNonNull(request.iq().from());
        return side.services()
                .logins(
                        from.bare().toString(),
                        context.services().loginReference(from),
                        context.services().principalOf(from));
    }
}
