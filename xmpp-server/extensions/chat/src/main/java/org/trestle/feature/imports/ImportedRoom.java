package org.trestle.feature.imports;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A persistent room of another server.
 *
 * @param archived whether the room archives new messages (XEP-0313)
 * @param affiliations the names of the affiliations (XEP-0045 5.2), by bare JID or domain
 * @param nicknames the reserved nicknames, by bare JID
 * @param banReasons the reasons for bans, by bare JID or domain
 * @param hasUnknownSettings whether the room has a setting which this release does not know, and which may therefore be a
 *     restriction
 */
public record ImportedRoom(
        BareJid address,
        RoomConfig config,
        RoomPrivacySettings privacy,
        boolean archived,
        Map<String, String> affiliations,
        Map<String, String> nicknames,
        Map<String, String> banReasons,
        @Nullable Subject subject,
        @Nullable Element vCard,
        boolean hasUnknownSettings) {

    /**
     * The subject of a room.
     *
     * @param author the nickname of the occupant who set it, or empty
     * @param content the children of the message that set it
     */
    public record Subject(String author, List<Element> content, Instant time) {
        /** Returns null if the text is empty. */
        public static @Nullable Subject of(String author, String text, Instant time) {
            return text.isEmpty()
                    ? null
                    : new Subject(
                            author,
                            List.of(Element.of("subject", Namespaces.CLIENT)
                                    .text(text)
                                    .build()),
                            time);
        }
    }
}
