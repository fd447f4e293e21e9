package org.trestle.feature.register;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/** Admits clients that have presented a token to in-band registration, even while it is disabled. Thread-safe. */
public interface RegistrationTokens {
    /** Returns whether any token may be open. The server then offers registration to clients. */
    boolean exist();

    /** Returns whether a token reserves this bare JID, so that no other client may register it. */
    boolean isReserved(String jid);

    boolean hasPresented(UnauthenticatedClient client);

    /** Answers the registration request of a client that has presented a token. */
    CompletionStage<Stanza> register(Iq request, UnauthenticatedClient client, String username, String password);
}
