package org.trestle.xmpp.stream;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Token;

/** Tells the transport of an open stream when its input may be handled. Called on the stream's event loop. */
public interface InputPolicy {
    /** See {@link StreamListener#inputObstacle}. */
    @Nullable
    CompletionStage<?> obstacle();

    /** Returns whether the element is independent of the earlier input, so that it need not wait behind it. */
    default boolean mayOvertake(Token.Child element) {
        return false;
    }

    /** See {@link StreamManagementCallbacks#needsAcknowledgement}. */
    default boolean needsAcknowledgement() {
        return false;
    }
}
