package org.trestle.xmpp.feature;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * Answers IQ requests from a client that has not authenticated. It runs on the stream's event loop, must not block, and
 * may respond later.
 */
@FunctionalInterface
public interface PreAuthIqHandler {

    /**
     * Returns the response.
     *
     * @param domain the local domain that the client has requested
     * @param client the same object for all requests of one stream
     */
    CompletionStage<Stanza> handle(String domain, Iq request, UnauthenticatedClient client);
}
