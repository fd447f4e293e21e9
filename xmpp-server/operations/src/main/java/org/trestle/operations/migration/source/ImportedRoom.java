package org.trestle.operations.migration.source;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;

/**
 * A persistent room of another server.
 *
 * @param archived whether the room archives new messages (XEP-0313)
 * @param affiliations the names of the affiliations (XEP-0045 5.2), by bare JID or domain
 * @param nicknames the reserved nicknames, by bare JID
 * @param subject empty if the room has none
 * @param subjectAuthor the nickname of the occupant who set the subject, or empty
 */
public record ImportedRoom(
        BareJid address,
        RoomConfig config,
        RoomPrivacySettings privacy,
        boolean archived,
        Map<String, String> affiliations,
        Map<String, String> nicknames,
        String subject,
        String subjectAuthor,
        @Nullable Element vCard) {}
