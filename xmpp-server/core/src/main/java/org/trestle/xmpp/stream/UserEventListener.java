package org.trestle.xmpp.stream;

import java.util.function.Supplier;
import org.trestle.protocol.jid.Jid;

/** Records what happens to a user, a call or a component, so that an operator can explain a failure later. It is called on any thread, and must not block. */
@FunctionalInterface
public interface UserEventListener {
    UserEventListener NONE = (user, isAnonymous, kind, text) -> {};

    /** Each kind has a rate limit of its own, so that frequent events hide no others. */
    enum Kind {
        LOGIN("login"),
        REFUSED_LOGIN("refused"),
        CONNECTION("connection"),
        END("end"),
        CALL("call"),
        BRIDGE_ERROR("returned"),
        OTHER_ERROR("returned"),
        SLOW("slow"),
        UNTRACKED("untracked");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    /**
     * @param user a bare JID, the full JID of a session, or the domain of a component
     * @param isAnonymous whether anybody can cause this event, without an account
     * @param text is called at once, unless a limit omits the event. It may contain untrusted addresses, but never a stanza's content.
     */
    void record(Jid user, boolean isAnonymous, Kind kind, Supplier<String> text);

    /** Like {@link #record}, for an event that a search for the call at this address finds too. */
    default void recordInCall(Jid user, Jid call, boolean isAnonymous, Kind kind, Supplier<String> text) {
        record(user, isAnonymous, kind, text);
    }

    /**
     * Counts a participant whom the cluster has removed from a call. No rate limit applies.
     *
     * @param cause the cluster's own words, which continue "because"
     */
    default void onRemovedByCluster(Jid call, String cause) {}
}
