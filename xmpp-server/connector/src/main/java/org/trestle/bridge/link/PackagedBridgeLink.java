package org.trestle.bridge.link;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Offers a {@link ComponentLink} to the calls of the packaged bridge.
 *
 * @param site the bridge's site label, or null if it has none
 */
public record PackagedBridgeLink(
        ComponentLink link, DomainJid domain, @Nullable String site) implements BridgeClusterLink {
    private static final Logger log = LoggerFactory.getLogger(PackagedBridgeLink.class);

    @Override
    public DomainJid server() {
        return link.server();
    }

    @Override
    public void send(Stanza stanza) {
        if (!link.send(stanza)) {
            log.warn("dropped a stanza, because the nodes have not acknowledged the earlier ones");
        }
    }

    @Override
    public long backlogBytes() {
        return link.backlogBytes();
    }

    @Override
    public CompletionStage<Iq> ask(Jid from, Iq.Type type, Element request) {
        return link.ask(from, type, request);
    }
}
