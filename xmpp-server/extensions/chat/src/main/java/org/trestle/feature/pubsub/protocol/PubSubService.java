package org.trestle.feature.pubsub.protocol;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/** The publish-subscribe service at the subdomain {@code pubsub} of each local domain. A component of that name takes precedence. */
public final class PubSubService implements ServiceDomainStanzaHandler {
    private static final String PREFIX = "pubsub.";

    private final FeatureContext context;
    private final PubSubDispatcher dispatcher;
    private final PubSubDiscovery discovery;

    public PubSubService(FeatureContext context, PubSubDispatcher dispatcher, PubSubDiscovery discovery) {
        this.context = context;
        this.dispatcher = dispatcher;
        this.discovery = discovery;
    }

    @Override
    public boolean serves(String domain) {
        return domain.startsWith(PREFIX) && context.services().domains().test(domain.substring(PREFIX.length()));
    }

    @Override
    public boolean federates(String domain) {
        return true;
    }

    /**
     * Returns the disco#items entry that lists the pubsub service under a local domain. The list is empty if the
     * service is not offered, or if another local domain or a component has the service's address.
     */
    public List<DiscoInfo.Item> items(String domain) {
        String service = PREFIX + domain;
        boolean isTaken = context.services().domains().test(service)
                || context.components().get().contains(service);
        return serves(service) && !isTaken
                ? List.of(new DiscoInfo.Item(service, null, "Publish-subscribe"))
                : List.of();
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        Consumer<Stanza> reply = response -> {
            if (source instanceof ConnectedPeer endpoint) {
                endpoint.onLoop(() -> {
                    if (!endpoint.deliver(response, null)) {
                        context.router().route(response, null);
                    }
                });
            } else {
                context.router().route(response, null);
            }
        };
        List<Element> children = stanza instanceof Iq iq && iq.isRequest() ? iq.children() : List.of();
        if (stanza instanceof Iq iq && children.size() == 1 && to.local() == null && to.resource() == null) {
            new IqRequest(iq, children.get(0), reply).handleInOrder(request -> handle(request, to), source);
        } else if (!(stanza instanceof Presence)) {
            Stanza error = StanzaError.of(Condition.SERVICE_UNAVAILABLE).error(stanza);
            if (error != null) {
                reply.accept(error);
            }
        }
    }

    private void handle(IqRequest request, Jid service) {
        Element child = request.element();
        boolean isGet = request.iq().type() == Iq.Type.GET;
        if (child.is("pubsub", PubSubNamespaces.PUBSUB) || child.is("pubsub", PubSubNamespaces.OWNER)) {
            dispatcher.handle(request);
        } else if (isGet && (child.is("query", DiscoInfo.INFO) || child.is("query", PubSubDiscovery.ITEMS))) {
            discovery.handleServiceRequest(request, service);
        } else if (isGet && child.is("ping", "urn:xmpp:ping")) {
            request.answer();
        } else {
            request.refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        }
    }
}
