package org.trestle.xmpp.stream.component;

import java.util.function.Supplier;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;

/** The result of a component's handshake. */
public sealed interface ComponentHandshakeResult {

    /**
     * The component is authenticated, and {@code listener} receives its stanzas from now on.
     *
     * @param answer supplies the answer to the handshake at the moment when it is sent
     */
    record Accepted(StreamListener listener, Supplier<String> answer) implements ComponentHandshakeResult {
        public Accepted(StreamListener listener) {
            this(listener, () -> "<handshake/>");
        }
    }

    /** The secret is right, but this instance does not get the lease yet. The stream stays open for another handshake. */
    record Standby(StandbyAnswer answer) implements ComponentHandshakeResult {}

    /** The stream is closed with this error, usually {@code not-authorized}. */
    record Refused(StreamError error) implements ComponentHandshakeResult {}
}
