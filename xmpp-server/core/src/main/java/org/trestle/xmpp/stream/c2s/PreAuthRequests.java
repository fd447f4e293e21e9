package org.trestle.xmpp.stream.c2s;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * Handles the IQ requests that a client may send before authentication, one at a time. Confined to the stream's event
 * loop.
 */
final class PreAuthRequests {
    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private @Nullable UnauthenticatedClient client;
    private boolean busy;

    PreAuthRequests(StreamLifecycleHandler stream, ClientStreamBackend host) {
        this.stream = stream;
        this.host = host;
    }

    /**
     * Handles a stanza from the unauthenticated client.
     *
     * @param stanza null if the element was invalid and has already been answered
     */
    void read(@Nullable Stanza stanza, String domain) {
        if (stanza == null) {
            return;
        }
        if (client == null) {
            client = new UnauthenticatedClient(stream.peer().getAddress());
        }
        CompletionStage<Stanza> answer = busy || !(stanza instanceof Iq request) || !request.isRequest()
                ? null
                : host.answerPreAuth(domain, request, client);
        if (answer == null) {
            stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "authenticate first"));
            return;
        }
        busy = true;
        answer.whenComplete((reply, failed) -> stream.loop().execute(() -> {
            busy = false;
            Stanza response = failed == null
                    ? reply
                    : StanzaError.of(StanzaError.Condition.INTERNAL_SERVER_ERROR)
                            .error(stanza);
            stream.answer(response);
        }));
    }
}
