package org.trestle.feature.muc.store;

import org.trestle.base.budget.LimitedResource;

/**
 * A part of the memory for rooms that is shared by users with the same level of trust. Each pool has a guaranteed
 * minimum that the others cannot take, and borrows unused memory up to its maximum.
 */
public enum RoomMemoryPool {
    /**
     * The pool for anonymous users and guests in rooms other than Jitsi meetings, and for the rooms that they create.
     */
    ANONYMOUS(RoomLimits.ROOMS_ANONYMOUS, 5, 25),
    /**
     * The pool for Jitsi meetings: their rooms, the data of services such as polls, and their anonymous participants.
     */
    MEETINGS(RoomLimits.ROOMS_MEETINGS, 25, 50),
    /** The pool for registered users in any room, and for the rooms that they create, except Jitsi meetings. */
    ACCOUNTS(RoomLimits.ROOMS_ACCOUNTS, 30, 55),
    /** The pool that is reserved for call bridges, the Jitsi focus and video bridges. */
    RESERVED(RoomLimits.ROOMS_RESERVED, 15, 100);

    @SuppressWarnings("ImmutableEnumChecker") // LimitedResource is immutable.
    final LimitedResource resource;

    final int minPercent;
    final int maxPercent;

    RoomMemoryPool(LimitedResource resource, int minPercent, int maxPercent) {
        this.resource = resource;
        this.minPercent = minPercent;
        this.maxPercent = maxPercent;
    }

    public boolean isAnonymous() {
        return this == ANONYMOUS || this == MEETINGS;
    }
}
