package org.trestle.xmpp.feature.jitsi;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;

/** One of the small services beside the rooms, the same for all installations. The documentation of the package says how to add one. */
public interface JitsiService {

    /** What its address begins with, such as {@code polls}. */
    String label();

    /** The type of the identity by which clients find it, such as {@code polls}; null when they do not look for it. */
    @Nullable
    String type();

    /** Called once, before anything else. */
    void begin(Meetings meetings);

    /** Somebody who is in a meeting wants something. On the loop of his session: nothing may block. */
    default void take(MeetingRequest request) {}

    /** What it adds to the rules of meetings. */
    default RoomRules inMeetings() {
        return RoomRules.USUAL;
    }

    /** What the rooms at its address add to the rules of meetings; null when there are none. */
    default @Nullable RoomRules ownRooms() {
        return null;
    }

    /** Returns the meeting that a room at the address of this service belongs to, or null. */
    default @Nullable BareJid meeting(BareJid room) {
        return null;
    }

    /** Whether these are meetings themselves: the focus makes them, and what other services add is there, too. */
    default boolean hasMeetings() {
        return false;
    }
}
