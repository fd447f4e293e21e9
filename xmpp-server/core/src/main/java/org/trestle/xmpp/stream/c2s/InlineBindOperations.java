package org.trestle.xmpp.stream.c2s;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.XmppStream;

/** The server functions that SASL2 (XEP-0388) and Bind 2 (XEP-0386) need beyond those of {@link ClientStreamBackend}. Thread-safe. */
public interface InlineBindOperations {

    /** Returns the namespaces of the features that a bind request can enable, other than stream management. */
    List<String> bindFeatures();

    /** Returns how long a client may be silent before the server checks its connection. */
    Duration idleTimeout();

    /**
     * Binds a resource that the server chooses, and replaces an earlier session of the same client.
     *
     * @param tag the text with which the resource should begin, or an empty string
     * @param userAgentId the ID of the client installation, or null
     */
    CompletionStage<BindResult> bind(XmppStream stream, BareJid account, String tag, @Nullable String userAgentId);

    /**
     * Enables the features of a bind request for a new session, and completes with the children of {@code <bound/>}. Must
     * be called on the session's event loop.
     */
    CompletionStage<List<Element>> enableFeatures(StreamListener session, Element request);

    /**
     * Sends the stanzas that were queued before the client enabled stream management. They are added to the session's
     * count of sent stanzas (XEP-0198), because the client receives them after {@code <enabled/>} and counts them. Must
     * be called on the session's event loop.
     */
    void sendCounted(StreamListener session, List<Stanza> stanzas);

    /** Returns the address of a session. */
    FullJid addressOf(StreamListener session);
}
