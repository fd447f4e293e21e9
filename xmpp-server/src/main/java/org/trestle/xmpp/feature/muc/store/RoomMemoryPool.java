package org.trestle.xmpp.feature.muc.store;

import org.trestle.cluster.budget.Resource;

/**
 * A part of the memory for rooms that is shared by users with the same level of trust. Each pool has a guaranteed
 * minimum that the others cannot take, and borrows unused memory up to its maximum.
 */
public enum RoomMemoryPool {
    /** Anonymous users and guests in ordinary rooms, and the rooms that they create. */
    ANONYMOUS(Resource.ROOMS_ANONYMOUS, 5, 25),
    /** The rooms of Jitsi meetings, the data of their services, and their anonymous participants. */
    MEETINGS(Resource.ROOMS_MEETINGS, 25, 50),
    /** Accounts in any room, and the ordinary rooms that they create. */
    ACCOUNTS(Resource.ROOMS_ACCOUNTS, 30, 55),
    /** Call bridges, the Jitsi focus and video bridges. */
    RESERVED(Resource.ROOMS_RESERVED, 15, 100);

    final Resource resource;
    final int minPercent;
    final int maxPercent;

    RoomMemoryPool(Resource resource, int minPercent, int maxPercent) {
        this.resource = resource;
        this.minPercent = minPercent;
        this.maxPercent = maxPercent;
    }

    public boolean isAnonymous() {
        return this == ANONYMOUS || this == MEETINGS;
    }
}
