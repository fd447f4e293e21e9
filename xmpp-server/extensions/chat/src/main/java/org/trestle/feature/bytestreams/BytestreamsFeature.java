package org.trestle.feature.bytestreams;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeParts;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.Binding;
import org.trestle.feature.bytestreams.SocksProxy.Login;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.feature.SubdomainService;
import org.trestle.xmpp.session.DeviceNames;

/**
 * Implements the discovery and the activation of mediated connections (XEP-0065 4 and 6) at the {@code proxy} subdomain
 * of each local domain. The optional UDP mode is not supported.
 */
public final class BytestreamsFeature implements Feature {
    private static final String NAMESPACE = "http://jabber.org/protocol/bytestreams";
    private static final DiscoInfo DESCRIPTION = new DiscoInfo(
            new DiscoInfo.Identity("proxy", "bytestreams", "SOCKS5 Bytestreams"), List.of(DiscoInfo.INFO, NAMESPACE));

    private final NodeParts parts;

    public BytestreamsFeature(NodeParts parts) {
        this.parts = parts;
    }

    private @Nullable SocksProxy offered() {
        SocksProxy proxy = parts.find(SocksProxy.class);
        return proxy != null && proxy.isOffered() ? proxy : null;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0065", "SOCKS5 Bytestreams", "1.8.2");
    }

    @Override
    public void install(FeatureContext context) {
        SubdomainService.install(
                context, "proxy", NAMESPACE, false, () -> offered() == null ? null : DESCRIPTION, (request, owner) -> {
                    BareJid account = (BareJid) owner;
                    SocksProxy proxy = offered();
                    Jid sender = request.iq().from();
                    if (proxy == null || sender == null || !request.element().is("query", NAMESPACE)) {
                        request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
                    } else if (request.iq().type() == Iq.Type.GET) {
                        answerAddress(request, proxy.address(context.services().isOutside(sender)));
                    } else {
                        activate(proxy, request, account, context.services());
                    }
                });
    }

    private static void answerAddress(IqRequest request, SocksProxy.StreamHost address) {
        request.answer(Element.of("query", NAMESPACE)
                .attribute("sid", request.element().attribute("sid"))
                .child(Element.of("streamhost", NAMESPACE)
                        .attribute("jid", String.valueOf(request.iq().to()))
                        .attribute("host", address.host())
                        .attribute("port", Integer.toString(address.port()))
                        .build())
                .build());
    }

    private static void activate(SocksProxy proxy, IqRequest request, BareJid account, FeatureServices services) {
        String sid = request.element().attribute("sid");
        Element activate = request.element().child("activate", NAMESPACE);
        Jid target = activate == null ? null : Jid.parse(activate.text().strip());
        if (sid == null || sid.isEmpty() || target == null) {
            request.refuse(StanzaError.of(
                    StanzaError.Condition.BAD_REQUEST, "an activation needs a stream ID and the JID of the target"));
            return;
        }
        LoginCredential credential = services.credentialOf(request);
        if (credential == null) {
            request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
            return;
        }
        List<Login> logins = new ArrayList<>(List.of(new Login(account.toString(), credential)));
        // The target's session may be on another node. A credential that is issued now for its device ends with the
        // same revocations as the session's own.
        Binding binding = target instanceof FullJid full
                ? services.cluster().directory().binding(full.bareJid().toString(), full.resource())
                : null;
        if (binding != null && services.accounts().exists(binding.account())) {
            logins.add(new Login(
                    binding.account(),
                    services.accounts().revocations().issue(binding.account(), DeviceNames.of(binding))));
        }
        proxy.activate(Digests.sha1Hex(sid + request.iq().from() + target), account, logins)
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        request.answer();
                    } else {
                        request.refuse(SubdomainService.errorOf(failure));
                    }
                });
    }
}
