package org.trestle.xmpp.stream.c2s;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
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

    /** Ends the stream because of an element that needs a login (RFC 6120 4.9.3.12). */
    void refuse() {
        host.logins().stanzaRefused(stream.peer(), null, "a stanza was sent before the login");
        stream.close(StreamError.of(Condition.NOT_AUTHORIZED, "authenticate first"));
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
            refuse();
            return;
        }
        busy = true;
        answer.whenComplete((reply, failed) -> stream.loop().execute(() -> {
            busy = false;
            Stanza response = failed == null
                    ? reply
                    : StanzaError.of(StanzaError.Condition.INTERNAL_SERVER_ERROR)
                            .error(stanza);
            if (response != null && isUnavailable(response)) {
                host.logins()
                        .stanzaRefused(
                                stream.peer(),
                                null,
                                "a request before the login, such as a registration, is not enabled");
            }
            stream.answer(response);
        }));
    }

    private static boolean isUnavailable(Stanza response) {
        Element error = response.child("error", Namespaces.CLIENT);
        return error != null
                && error.children().stream()
                        .anyMatch(condition ->
                                condition.name().equals(StanzaError.Condition.SERVICE_UNAVAILABLE.elementName()));
    }
}
