package org.trestle.feature.calls.live;

import org.trestle.protocol.call.AdmissionTicket;

/** The answer to a request to join a space. */
public sealed interface AdmissionResult {
    /**
     * The account may enter the call.
     *
     * @param jid the JID of the call
     * @param name the name of the space
     * @param instance identifies the process of the call bridge; it changes when the bridge restarts
     * @param ticket a signed {@link AdmissionTicket}
     */
    record Admitted(String jid, String name, String instance, String nickname, String ticket)
            implements AdmissionResult {}

    /**
     * The request to join the call was denied.
     *
     * @param detail the exact cause, which is only logged and not shown to the requester
     */
    record Denied(Reason reason, String detail) implements AdmissionResult {}

    /** The reasons for a denial. A requester without valid credentials is only ever told {@link #CREDENTIALS}. */
    enum Reason {
        /** The space does not exist, or the passcode, link or ticket is wrong or has been revoked. */
        CREDENTIALS,
        FULL,
        LOCKED,
        /** The owner has removed this account from the call. */
        REMOVED,
        /** The call to which a participant wants to return has ended. */
        ENDED,
        /** No call bridge can host the call, or the cluster cannot record it. */
        UNAVAILABLE
    }
}
