package org.trestle.xmpp.stream.c2s;

import java.util.List;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamLifecycleHandler;

/**
 * One negotiable feature of a client stream (RFC 6120 4.3.2). {@link ClientProtocol} creates an instance of each feature
 * per stream, and the features share their state through a {@link ClientNegotiation}. Confined to the stream's event
 * loop.
 */
interface StreamFeature {

    /** Whether the feature's precondition holds, so that it is advertised on the stream that is being opened. */
    boolean isAvailable();

    /** Returns the children of {@code <stream:features/>}. Called once per stream header if the feature is available. */
    List<Element> advertise();

    /**
     * Handles a first-level element if it belongs to this feature. This is also called while the feature is not
     * available, because most features define their own error for that case. On a bound stream, it is called only for
     * elements outside the client namespace.
     *
     * <p>A feature waits for asynchronous work with {@link StreamLifecycleHandler#await}, and reports its success to {@link
     * ClientNegotiation#completed}.
     *
     * @return false to pass the element to the next feature
     */
    boolean negotiate(Token.Child child);

    /** Whether the client must send a new stream header after a successful negotiation (RFC 6120 4.3.3). */
    boolean restartsStream();

    /** Called once, when the stream has ended. */
    default void streamEnded() {}
}
