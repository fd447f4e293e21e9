package org.trestle.xmpp.stream;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Hears who logged in and who was refused, for the operator. Called on event loops: must not block, and must take as long for
 * one cause as for another, because the peer's answer waits for it.
 */
public interface LoginWatch {

    /** Nobody wants to know. */
    LoginWatch NONE = new LoginWatch() {
        @Override
        public void refused(InetSocketAddress peer, @Nullable String who, String cause, String words) {}

        @Override
        public void admitted(InetSocketAddress peer, String who, boolean secured) {}
    };

    /**
     * A login has failed.
     *
     * @param who the address that the peer wanted to have, as far as it had said so; text of a stranger
     * @param cause the true one, in one word: {@code wrong-password}
     * @param words what the operator reads; text of a stranger may be in it
     */
    void refused(InetSocketAddress peer, @Nullable String who, String cause, String words);

    /** The same for the port of components, which are refused for some of the same causes as clients. */
    default LoginWatch ofComponents() {
        return this;
    }

    /** A client has a session, a new one or its old one again. */
    void admitted(InetSocketAddress peer, String who, boolean secured);
}
