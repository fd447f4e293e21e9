package org.trestle.xmpp.endpoint;

import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;

/** Shows the stanzas of this node's sessions and component connections to one observer. Thread-safe. */
public final class StanzaTap {
    /** Called for every stanza on the endpoint's event loop, so it must return at once for a peer of no interest. */
    public interface Observer {
        void observe(Jid peer, boolean isFromPeer, Stanza stanza);
    }

    private volatile Observer observer = (peer, isFromPeer, stanza) -> {};

    public void observeWith(Observer replacement) {
        observer = replacement;
    }

    /** Reports a stanza that a peer has sent, before it is checked or routed. */
    public void fromPeer(Jid peer, Stanza stanza) {
        observer.observe(peer, true, stanza);
    }

    /** Reports a stanza that has been queued for a peer's stream. */
    void toPeer(Jid peer, Stanza stanza) {
        observer.observe(peer, false, stanza);
    }
}
