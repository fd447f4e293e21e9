package org.trestle.feature.muc.model;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;

/**
 * The notices that tell the occupants of a non-anonymous room about the changed affiliations of absent users. OMEMO clients
 * follow them to learn for whom they must encrypt (XEP-0384). A present user's change is announced by its presence.
 */
public final class AffiliationAnnouncements {
    private static final int MAX_SEPARATE_ANNOUNCEMENTS = 16;

    private AffiliationAnnouncements() {}

    /** Returns the bare JIDs and domains whose affiliation has changed, and that are not in the room. */
    public static Set<String> absentWithNewAffiliation(Room before, Room now, Collection<Occupant> occupants) {
        Set<String> accounts = new LinkedHashSet<>(before.affiliations().keySet());
        accounts.addAll(now.affiliations().keySet());
        accounts.removeIf(
                each -> before.affiliations().get(each) == now.affiliations().get(each));
        occupants.forEach(each -> accounts.remove(each.jid().bare().toString()));
        return accounts;
    }

    /** Returns the events that announce the present affiliations of these users. A semi-anonymous room has none. */
    public static List<RoomEvent> of(Room room, Collection<String> accounts) {
        if (!room.config().nonAnonymous()) {
            return List.of();
        }
        List<Element> items = accounts.stream()
                .map(account -> Element.of("item", MucElements.USER)
                        .attribute(
                                "affiliation",
                                room.affiliations()
                                        .getOrDefault(account, Affiliation.NONE)
                                        .value())
                        .attribute("jid", account)
                        .build())
                .toList();
        // Some clients read only the first item of a notice, so items share one only in a bulk change.
        return items.size() > MAX_SEPARATE_ANNOUNCEMENTS
                ? List.of(announcement(items))
                : items.stream().map(item -> announcement(List.of(item))).toList();
    }

    private static RoomEvent announcement(List<Element> items) {
        Element.Builder x = Element.of("x", MucElements.USER);
        items.forEach(x::child);
        return new RoomEvent.GroupMessage(
                "", "", "", "", "", Payload.of(x.build()).bytes(), 0);
    }
}
