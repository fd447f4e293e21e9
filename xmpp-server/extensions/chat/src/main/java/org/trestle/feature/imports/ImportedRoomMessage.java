package org.trestle.feature.imports;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * A message in the archive of a room.
 *
 * @param nickname empty if the room itself has sent the message
 * @param sender the real address of the occupant, or null if it was not recorded
 * @param senderHidden whether only moderators may see {@code sender}, even if the room is not anonymous now
 */
public record ImportedRoomMessage(
        String id, Instant time, String nickname, @Nullable Jid sender, boolean senderHidden, Element message) {}
