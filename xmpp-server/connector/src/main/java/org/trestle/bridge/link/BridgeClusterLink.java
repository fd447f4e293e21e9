package org.trestle.bridge.link;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * The call bridge's connection to the XMPP cluster. It must be used on the bridge's event loop, on which its stages
 * also complete.
 */
public interface BridgeClusterLink {
    /** Returns the bridge's own domain. */
    DomainJid domain();

    /** Returns the served domain from which the server sends its own requests. */
    default DomainJid server() {
        return DomainJid.of(ComponentAddresses.parent(domain().domain()));
    }

    /** Returns the bridge's site label, or null if it has none. */
    default @Nullable String site() {
        return null;
    }

    /** Sends a stanza, whose sender must be in the bridge's domain. It is resent if the connection fails. */
    void send(Stanza stanza);

    /** Returns the size of the sent stanzas that no node has acknowledged. */
    default long backlogBytes() {
        return 0;
    }

    /**
     * Sends a request to the server itself. The stage completes with the result or the error stanza, and fails if the
     * bridge is not connected or no answer arrives within a few seconds.
     */
    default CompletionStage<Iq> ask(Iq.Type type, Element request) {
        return ask(domain(), type, request);
    }

    /** Sends a request to the server from a JID in the bridge's domain. */
    CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request);
}
