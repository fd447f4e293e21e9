package org.trestle.bridge.call;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.Seat.Role;

/**
 * Passes the moderation of one call on when its last moderator has left. A guest, whose name nobody has verified, succeeds only
 * if that moderator has chosen the guest. Confined to the bridge's event loop.
 */
final class ModeratorSuccession {
    private final HostedCall call;

    /** Whether the call has had a moderator. Participants who arrive before the owner do not become moderators. */
    private boolean moderated;

    ModeratorSuccession(HostedCall call) {
        this.call = call;
        this.moderated = hasModerator();
    }

    /** Appoints the participant whom a departing moderator has named, unless another moderator is in the call. */
    void handOver(@Nullable String nickname) {
        CallParticipant successor = call.participant(nickname);
        if (successor != null && call.participants().stream().noneMatch(CallParticipant::isModerator)) {
            call.changeRole(successor, Role.MODERATOR);
        }
    }

    /** Appoints the signed-in participant who has been in the call longest, if no moderator is left. */
    void replaceMissingModerator() {
        if (hasModerator()) {
            moderated = true;
        } else if (moderated) {
            call.participants().stream()
                    .filter(participant -> participant.ticket().isSignedIn())
                    .findFirst()
                    .ifPresent(successor -> call.changeRole(successor, Role.MODERATOR));
        }
    }

    /** A moderator who reloads the page, or follows the call to another bridge, counts while the seat is reserved. */
    private boolean hasModerator() {
        return !call.seats
                .matching(seat -> (seat.role == Role.OWNER || seat.role == Role.MODERATOR) && call.seats.isTaken(seat))
                .isEmpty();
    }
}
