package org.trestle.xmpp.stream;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;

/** The input policy of a client or a component. An acknowledgement (XEP-0198 4) concerns only the output, so it never waits. */
record ListenerInputPolicy(StreamListener listener) implements InputPolicy {
    @Override
    public @Nullable CompletionStage<?> obstacle() {
        return listener.inputObstacle();
    }

    @Override
    public boolean mayOvertake(Token.Child element) {
        StreamManagementCallbacks management = listener.management();
        return element.tag().is("a", Namespaces.STREAM_MANAGEMENT) && management != null && management.isEnabled();
    }

    @Override
    public boolean needsAcknowledgement() {
        StreamManagementCallbacks management = listener.management();
        return management != null && management.needsAcknowledgement();
    }
}
