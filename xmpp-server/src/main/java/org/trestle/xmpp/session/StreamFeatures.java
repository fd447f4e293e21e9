package org.trestle.xmpp.session;

import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.xml.Element;

/** What stands above sessions does for clients before they are sessions. Any event loop. */
public interface StreamFeatures {

    /** The elements in the stream features (RFC 6120 4.3.2) for a client that has authenticated, or has not. */
    List<Element> offered(boolean authenticated);

    /**
     * Whether this account is of a program that others depend on. Its sessions keep their resource as long as they answer, because it
     * does not come back from a conflict; and what it sends may be larger.
     */
    boolean isNeeded(BareJid account);

    /** Whether others suffer while this account seems to be there and is not: its sessions can be resumed for a minute only. */
    boolean isSoonMissed(BareJid account);

    /** What somebody who has just logged in is sent before he hears that he has. */
    List<Stanza> welcome(FullJid newcomer);

    /**
     * Answers a request of a client that has not authenticated; null when it must authenticate first.
     *
     * @param domain that the client has asked for
     * @param peer the address of the client
     */
    @Nullable
    CompletionStage<Stanza> stranger(String domain, Iq request, InetAddress peer);
}
