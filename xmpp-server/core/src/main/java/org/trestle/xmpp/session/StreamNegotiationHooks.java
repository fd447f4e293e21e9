package org.trestle.xmpp.session;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * The hooks through which the server's features take part in the negotiation of a client stream, before its session
 * exists. Called on any event loop.
 */
public interface StreamNegotiationHooks {

    /** Returns the stream features (RFC 6120 4.3.2) to offer before or after authentication. */
    List<Element> offered(boolean authenticated);

    /**
     * Returns whether this account belongs to a program that is needed for calls, such as the Jitsi focus. Such an
     * account may send larger stanzas. Also, a new login cannot replace one of its sessions while that session's client
     * still responds, because these programs do not reconnect after a {@code conflict} error.
     */
    boolean isInfrastructure(BareJid account);

    /**
     * Returns whether this account's sessions must not appear online for long after they have lost their connection,
     * because that would disturb other users. Such sessions can be resumed for at most a minute.
     */
    boolean needsShortResumption(BareJid account);

    /** Returns the namespaces of the features that a Bind 2 request can enable (XEP-0386 3.1). */
    List<String> inlineBindFeatures();

    /** Returns the handlers for Bind 2 requests, in the order in which they run. */
    List<InlineBindHandler> inlineBindHandlers();

    /** Returns the stanzas to send to a new session before its resource binding result. */
    List<Stanza> beforeBindResult(FullJid newcomer);

    /**
     * Answers an IQ request from an unauthenticated client. Returns null if the client must authenticate first.
     *
     * @param domain the domain in the client's stream header
     * @param client the same object for all requests of one stream
     */
    @Nullable
    CompletionStage<Stanza> preAuthIq(String domain, Iq request, UnauthenticatedClient client);
}
