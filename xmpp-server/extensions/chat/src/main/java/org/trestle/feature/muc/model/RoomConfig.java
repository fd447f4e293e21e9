package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The settings that owners configure for a room (XEP-0045 10.2).
 *
 * @param language the language of the discussion (RFC 5646), or empty
 * @param persistent whether the room survives when its last occupant leaves
 * @param listed whether the room is listed in service discovery
 * @param membersOnly whether only members may join
 * @param moderated whether non-members join as visitors
 * @param nonAnonymous whether all occupants see real JIDs, not only moderators
 * @param allowInvites whether participants may invite, not only administrators
 * @param allowSubjectChange whether participants may change the subject, not only moderators
 * @param password the password, or empty if there is none
 * @param maxOccupants the maximum number of occupants; 0 if the owner has set no limit
 * @param historyLength the maximum number of messages that a joining user receives
 */
public record RoomConfig(
        String name,
        String description,
        String language,
        boolean persistent,
        boolean listed,
        boolean membersOnly,
        boolean moderated,
        boolean nonAnonymous,
        boolean allowInvites,
        boolean allowSubjectChange,
        String password,
        int maxOccupants,
        int historyLength) {
    public static final int MAX_HISTORY_MESSAGES = 50;

    /**
     * The stored value for "{@link #allowInvites} is true" in a members-only room. The usual value 1 is ambiguous for
     * such a room, because older releases store 1 by default and then ignore it. Older releases read 2 as true.
     */
    private static final int MEMBERS_MAY_INVITE = 2;

    /** The initial configuration of a room: temporary and hidden. */
    public static final RoomConfig DEFAULT =
            new RoomConfig("", "", "", false, false, false, false, false, true, false, "", 0, 20);

    /** The initial configuration of a meeting room: temporary, hidden and non-anonymous. */
    public static final RoomConfig MEETING =
            new RoomConfig("", "", "", false, false, false, false, true, true, false, "", 0, 20);

    /** Returns this configuration with the settings that are fixed for meeting rooms. */
    public RoomConfig forMeeting() {
        return new RoomConfig(
                name,
                description,
                language,
                false,
                false,
                membersOnly,
                false,
                true,
                allowInvites,
                allowSubjectChange,
                password,
                maxOccupants,
                historyLength);
    }

    /** Returns this configuration with {@link #persistent} turned off. */
    public RoomConfig temporary() {
        return new RoomConfig(
                name,
                description,
                language,
                false,
                listed,
                membersOnly,
                moderated,
                nonAnonymous,
                allowInvites,
                allowSubjectChange,
                password,
                maxOccupants,
                historyLength);
    }

    public void write(DataOutputStream out) throws IOException {
        out.writeUTF(name);
        out.writeUTF(description);
        out.writeUTF(language);
        out.writeBoolean(persistent);
        out.writeBoolean(listed);
        out.writeBoolean(membersOnly);
        out.writeBoolean(moderated);
        out.writeBoolean(nonAnonymous);
        if (allowInvites && membersOnly) {
            out.writeByte(MEMBERS_MAY_INVITE);
        } else {
            out.writeBoolean(allowInvites);
        }
        out.writeBoolean(allowSubjectChange);
        out.writeUTF(password);
        out.writeInt(maxOccupants);
        out.writeInt(historyLength);
    }

    static RoomConfig read(DataInputStream in) throws IOException {
        String name = in.readUTF();
        String description = in.readUTF();
        String language = in.readUTF();
        boolean persistent = in.readBoolean();
        boolean listed = in.readBoolean();
        boolean membersOnly = in.readBoolean();
        boolean moderated = in.readBoolean();
        boolean nonAnonymous = in.readBoolean();
        int invites = in.readUnsignedByte();
        return new RoomConfig(
                name,
                description,
                language,
                persistent,
                listed,
                membersOnly,
                moderated,
                nonAnonymous,
                membersOnly ? invites == MEMBERS_MAY_INVITE : invites != 0,
                in.readBoolean(),
                in.readUTF(),
                in.readInt(),
                in.readInt());
    }
}
