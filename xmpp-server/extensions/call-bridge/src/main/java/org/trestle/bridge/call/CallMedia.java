package org.trestle.bridge.call;

import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * The media of one call. Requests reach it only from admitted participants, within their rate limits. All methods are called
 * on the bridge's event loop and must not block.
 */
public interface CallMedia {
    /** Returns whether the media server has reached its limit on the total number of participants across all calls. */
    default boolean isSaturated() {
        return false;
    }

    /** Returns whether the media server cannot be restarted, so that the call must be closed and opened again. */
    default boolean isLost() {
        return false;
    }

    /** Called after a participant has received the list of participants. */
    default void joined(CallParticipant participant) {}

    /** Called when a participant's microphone, video or other state has changed, also when a moderator has muted the participant. */
    default void updated(CallParticipant participant) {}

    /**
     * Called when a participant has left or was removed. For a rejoin, this method is called first, and then
     * {@link #joined} with a new {@link CallParticipant}.
     */
    default void left(CallParticipant participant) {}

    /**
     * Handles an IQ request that is addressed to the call's JID, other than a ping or a moderation request. The
     * implementation must answer with {@link HostedCall#send} or {@link HostedCall#refuseInvalid}. After a failover,
     * the same request can arrive twice with the same ID.
     */
    default void request(HostedCall call, CallParticipant from, Iq request) {
        call.refuse(request, StanzaError.of(Condition.SERVICE_UNAVAILABLE));
    }

    /** Handles an IQ request or response that one participant addresses to another. */
    default void forward(HostedCall call, CallParticipant from, CallParticipant to, Iq iq) {
        if (iq.isRequest()) {
            call.refuse(iq, StanzaError.of(Condition.NOT_ALLOWED, "participants cannot address each other"));
        }
    }

    /** Called once, after the last participant has left. */
    default void close() {}
}
