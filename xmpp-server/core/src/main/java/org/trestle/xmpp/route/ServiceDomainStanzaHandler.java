package org.trestle.xmpp.route;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;

/** A feature that serves domains of its own, such as multi-user chat. */
public interface ServiceDomainStanzaHandler {
    /** The empty service, which serves no domain. */
    ServiceDomainStanzaHandler NONE = new ServiceDomainStanzaHandler() {
        @Override
        public boolean serves(String domain) {
            return false;
        }

        @Override
        public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {}
    };

    /** Returns whether this service handles the canonical {@code domain}. Thread-safe. */
    boolean serves(String domain);

    /** Returns whether users of other servers may reach a domain that this service handles. Thread-safe. */
    default boolean federates(String domain) {
        return false;
    }

    /** Returns whether users' archives hold the private messages and invitations that pass through this domain. */
    default boolean archivesPrivateMessages(String domain) {
        return false;
    }

    /**
     * Handles a stanza for one of the service's domains, on the sender's event loop. {@code source} is null for the
     * server's own stanzas.
     */
    void handle(Stanza stanza, Jid to, @Nullable StanzaSource source);

    /**
     * Returns the path on which the effects of a stanza would reach their recipients if it were handled now. A service
     * that delivers stanzas from the replicated log must override this method. Runs on the sender's event loop.
     */
    default StanzaPath pathOf(Stanza stanza, Jid to) {
        return stanza instanceof Iq iq && iq.type() == Iq.Type.SET ? StanzaPath.BROADCAST : StanzaPath.FORWARDED;
    }

    /** Returns the users for whom an address of this service stands, such as a room's occupants. Thread-safe. */
    default List<Jid> realAddressesOf(Jid address) {
        return List.of();
    }

    /**
     * Returns whom a stanza affects besides its addressee and the {@linkplain #realAddressesOf users for whom that
     * stands}, or null if it may affect anybody. A service's stanzas for other users need not wait for it. Runs on the
     * sender's event loop.
     */
    default @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
        return null;
    }
}
