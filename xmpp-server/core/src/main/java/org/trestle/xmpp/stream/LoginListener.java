package org.trestle.xmpp.stream;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Records successful and refused logins for the operator. It is called on event loops and must not block. It must take
 * the same time for every cause of a refusal, because the response to the peer waits for it and its timing would reveal
 * the cause.
 */
public interface LoginListener {

    /** Ignores all logins. */
    LoginListener NONE = new LoginListener() {
        @Override
        public void refused(InetSocketAddress peer, @Nullable String address, String cause, String description) {}

        @Override
        public void admitted(InetSocketAddress peer, String address, boolean secured) {}
    };

    /**
     * Records a failed login.
     *
     * @param address the address that the peer claimed, if any; untrusted input
     * @param cause the keyword for the actual cause, such as {@code wrong-password}
     * @param description the description for the operator; may contain untrusted input
     */
    void refused(InetSocketAddress peer, @Nullable String address, String cause, String description);

    /**
     * Returns the listener for logins on the component port. A separate listener is needed to tell the ports apart,
     * because some causes of refusal occur on both the client and the component port.
     */
    default LoginListener ofComponents() {
        return this;
    }

    /**
     * Records that a peer may not send a stanza to its recipient.
     *
     * @param sender null if the peer has not logged in
     * @param description the description for the operator; may contain untrusted input
     */
    default void stanzaRefused(InetSocketAddress peer, @Nullable String sender, String description) {}

    /** Returns the listener for the events of sessions. */
    default UserEventListener userEvents() {
        return UserEventListener.NONE;
    }

    /** Records that a client has created or resumed a session. */
    void admitted(InetSocketAddress peer, String address, boolean secured);
}
