package org.trestle.xmpp.feature;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/** A service that receives only the stanzas that its {@link HandlerPolicy} admits. */
record GuardedService(ServiceDomainStanzaHandler service, HandlerPolicy policy, AccessGuard guard, StanzaRouter router)
        implements ServiceDomainStanzaHandler {
    @Override
    public boolean serves(String domain) {
        return service.serves(domain);
    }

    @Override
    public boolean archivesPrivateMessages(String domain) {
        return service.archivesPrivateMessages(domain);
    }

    @Override
    public boolean federates(String domain) {
        return policy.access().admits(PrincipalClass.REMOTE) && service.federates(domain);
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        StanzaError refusal = guard.refusal(policy, stanza);
        if (refusal == null) {
            service.handle(stanza, to, source);
            return;
        }
        Stanza error = stanza instanceof Presence ? null : refusal.error(stanza);
        if (error != null) {
            router.route(error, null);
        }
    }

    @Override
    public StanzaPath pathOf(Stanza stanza, Jid to) {
        return service.pathOf(stanza, to);
    }

    @Override
    public List<Jid> realAddressesOf(Jid address) {
        return service.realAddressesOf(address);
    }

    @Override
    public @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
        return service.otherUsersAffectedBy(stanza, to);
    }
}
