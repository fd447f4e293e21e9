package org.trestle.xmpp.feature;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/** The domains that features serve. Read-only after installation. */
final class DomainServiceRegistry implements ServiceDomainStanzaHandler {
    private final List<ServiceDomainStanzaHandler> services = new ArrayList<>();

    void add(ServiceDomainStanzaHandler service) {
        services.add(service);
    }

    private ServiceDomainStanzaHandler of(String domain) {
        for (ServiceDomainStanzaHandler each : services) {
            if (each.serves(domain)) {
                return each;
            }
        }
        return NONE;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean serves(String domain) {
        return of(domain) != NONE;
    }

    @Override
    public boolean archivesPrivateMessages(String domain) {
        return serves(domain) && of(domain).archivesPrivateMessages(domain);
    }

    @Override
    public boolean federates(String domain) {
        return of(domain).federates(domain);
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        of(to.domain()).handle(stanza, to, source);
    }

    @Override
    public StanzaPath pathOf(Stanza stanza, Jid to) {
        return of(to.domain()).pathOf(stanza, to);
    }

    @Override
    public List<Jid> realAddressesOf(Jid address) {
        return of(address.domain()).realAddressesOf(address);
    }

    @Override
    public @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
        return of(to.domain()).otherUsersAffectedBy(stanza, to);
    }
}
