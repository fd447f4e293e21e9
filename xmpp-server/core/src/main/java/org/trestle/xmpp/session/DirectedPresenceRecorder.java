package org.trestle.xmpp.session;

import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Keeps the directed presence that a call bridge's next instance will need. The handover package implements it. The methods run on the
 * session's event loop.
 */
public interface DirectedPresenceRecorder {
    /** The recorder's encoded state, which counts toward the session's memory. */
    SessionAttribute<String> STATE = SessionAttribute.of("call-joins", "", text -> text, text -> text);

    /** The heap for each character of the state, which is also kept in decoded form. */
    long BYTES_PER_CHAR = 4;

    /** Returns the stage for which available presence to a component must wait, or null. */
    @Nullable
    CompletionStage<?> prepare(UserSession session, Jid to);

    /**
     * Records available or unavailable presence before the session updates its recipients. Returns the error with which the presence must
     * be refused, or null.
     *
     * @param admitsGrowth tests whether the session's state may grow by this many bytes
     */
    @Nullable
    StanzaError record(UserSession session, Presence presence, LongPredicate admitsGrowth);

    /** Returns whether a handover gives this reason when it removes a participant. */
    boolean isReasonOfHandover(String reason);
}
