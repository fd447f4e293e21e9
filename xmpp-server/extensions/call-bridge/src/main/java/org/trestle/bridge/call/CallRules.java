package org.trestle.bridge.call;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.xml.Element;

/**
 * The cluster's rules for entering one call.
 *
 * @param admitsUsers whether users who have signed in skip the waiting room
 * @param grants the ways into the space that are open
 * @param keptGrants the replaced grants that keep their seats, and admit nobody new
 * @param revokedSeats the nicknames of the seats that end although others share their grant
 */
record CallRules(
        boolean locked,
        boolean waitingRoom,
        boolean admitsUsers,
        List<String> grants,
        List<String> keptGrants,
        List<String> revokedSeats) {
    static final CallRules OPEN = new CallRules(false, false, false, List.of(), List.of(), List.of());

    /** Reads the {@code <call/>} element of a node's answer. */
    static CallRules of(Element claim) {
        return new CallRules(
                "true".equals(claim.attribute("locked")),
                "true".equals(claim.attribute("waiting-room")),
                "true".equals(claim.attribute("admit-users")),
                words(claim.attribute("grants")),
                words(claim.attribute("kept-grants")),
                words(claim.attribute("revoked-seats")));
    }

    private static List<String> words(@Nullable String text) {
        return text == null ? List.of() : List.of(text.split(" ", -1));
    }

    /** Returns whether an existing seat from this grant is still valid. */
    boolean keeps(String nickname, String grant) {
        return (accepts(grant) || keptGrants.contains(grant)) && !revokedSeats.contains(nickname);
    }

    /** Returns whether an admission from this grant is still valid. A seat in an old row may have an empty grant. */
    boolean accepts(String grant) {
        return grant.isEmpty() || grants.contains(grant);
    }

    /** Returns whether the holder of a ticket must wait for a moderator, unless it owns the space. */
    boolean makesWait(AdmissionTicket ticket) {
        return waitingRoom && !(admitsUsers && ticket.isSignedIn());
    }

    CallRules withLocked(boolean value) {
        return new CallRules(value, waitingRoom, admitsUsers, grants, keptGrants, revokedSeats);
    }

    CallRules withWaitingRoom(boolean value) {
        return new CallRules(locked, value, admitsUsers, grants, keptGrants, revokedSeats);
    }
}
