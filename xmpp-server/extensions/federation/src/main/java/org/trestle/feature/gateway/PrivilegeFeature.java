package org.trestle.feature.gateway;

import java.util.List;
import java.util.TreeSet;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;

/**
 * Implements the part of XEP-0356 that gateways such as slidge use. It announces a gateway's privileges, and handles the
 * messages and IQ requests that a gateway wraps. The roster feature handles roster requests, which are not wrapped.
 */
public final class PrivilegeFeature implements Feature {
    static final String NAMESPACE = "urn:xmpp:privilege:2";
    static final String FORWARD = "urn:xmpp:forward:0";

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(
                "XEP-0356", "Privileged Entity", "0.4.1", ImplementedSpecification.State.PARTIAL, "1.0.0");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        ComponentNames names = services.componentNames();
        PrivilegedStanzaHandler handler = new PrivilegedStanzaHandler(context);
        for (IqHandlerScope scope : List.of(IqHandlerScope.SUBSCRIBER, IqHandlerScope.STRANGER)) {
            for (Iq.Type type : List.of(Iq.Type.GET, Iq.Type.SET)) {
                context.iq(
                        type,
                        "privileged_iq",
                        NAMESPACE,
                        scope,
                        AccessRule.COMPONENTS.costing(RequestCost.STORE),
                        handler::request);
            }
        }
        context.privileges().onServerMessage(handler::message);
        context.privileges().onComponentConnected(connection -> {
            Gateway gateway = names.gateway(connection.address().domain());
            if (gateway != null && !gateway.privileges().isEmpty()) {
                announce(services, connection, gateway);
            }
        });
        context.untilClosed(services.callBridges().gateways().onPrivilegesChanged(changed -> {
            for (String address : names.addresses(changed.name())) {
                for (ComponentConnectionEntry entry :
                        services.cluster().directory().attachments(address)) {
                    ConnectedPeer connection = services.endpoints().get(entry.connection());
                    if (connection != null) {
                        connection.onLoop(() -> announce(services, connection, changed));
                    }
                }
            }
        }));
    }

    /** Sends one announcement from each local domain, because gateways look up their privileges by a user's domain. */
    private static void announce(FeatureServices services, ConnectedPeer connection, Gateway gateway) {
        Element privileges = announcement(gateway);
        for (String domain : new TreeSet<>(services.domains().all())) {
            connection.deliver(
                    Message.of(Message.Type.NORMAL, DomainJid.of(domain), connection.address(), privileges), null);
        }
    }

    /** Also lists the privileges that are not granted, so that a connected gateway notices when one is withdrawn. */
    private static Element announcement(Gateway gateway) {
        Element.Builder requests = Element.of("perm", NAMESPACE).attribute("access", "iq");
        for (PrivilegedRequestType type : PrivilegedRequestType.values()) {
            requests.child(Element.of("namespace", NAMESPACE)
                    .attribute("ns", type.namespace())
                    .attribute("type", gateway.has(type.privilege()) ? type.access() : "none")
                    .build());
        }
        return Element.of("privilege", NAMESPACE)
                .child(Element.of("perm", NAMESPACE)
                        .attribute("access", "roster")
                        .attribute("type", gateway.has(GatewayPrivilege.ROSTER) ? "both" : "none")
                        .attribute("push", "false")
                        .build())
                .child(Element.of("perm", NAMESPACE)
                        .attribute("access", "message")
                        .attribute("type", gateway.has(GatewayPrivilege.MESSAGE) ? "outgoing" : "none")
                        .build())
                .child(requests.build())
                .build();
    }
}
