package org.trestle.auth.scram;

import org.trestle.auth.attempts.LoginRefusal;

/** The server's reply in a SCRAM exchange. */
public sealed interface ScramReply {

    /**
     * The server-first-message.
     *
     * @param jid the bare JID that the client claims; the account need not exist
     */
    record ServerFirst(byte[] message, String jid) implements ScramReply {}

    /**
     * The proof was correct. Holds the server-final-message with the server signature, and the normalised user name.
     */
    record Proven(byte[] message, String username) implements ScramReply {}

    /**
     * The exchange has failed.
     *
     * @param text the text for the peer, which must not reveal whether the account exists
     */
    record Refused(LoginRefusal cause, String text) implements ScramReply {

        /** Creates a refusal with the cause's default text. */
        Refused(LoginRefusal cause) {
            this(cause, cause.peerText());
        }
    }
}
