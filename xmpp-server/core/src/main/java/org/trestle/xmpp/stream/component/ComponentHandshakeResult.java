package org.trestle.xmpp.stream.component;

import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;

/** The result of a component's handshake. */
public sealed interface ComponentHandshakeResult {

    /** The component is authenticated, and {@code listener} receives its stanzas from now on. */
    record Accepted(StreamListener listener) implements ComponentHandshakeResult {}

    /** The stream is closed with this error, usually {@code not-authorized}. */
    record Refused(StreamError error) implements ComponentHandshakeResult {}
}
