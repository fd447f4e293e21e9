package org.trestle.xmpp.handover;

import java.time.Instant;
import java.util.Objects;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;

/**
 * A brief join by the server in the name of a room's absent owner. XEP-0045 has no other way to create a room, and most services accept
 * changes of roles only from an occupant. What the room sends to the visitor is not routed.
 */
record OwnerVisit(Jid visitor, Jid occupant, String password) {
    /** The resource and the nickname. It is constant, so that the next visit ends an interrupted one. */
    static final String NAME = "handover-restore";

    /** Returns the visit of the owner, or else that of the inquirer, which must only send a {@link #query}. */
    static OwnerVisit of(CallRecord record) {
        CallSettings settings = record.settings();
        Jid visitor = Jid.of(Objects.toString(settings.owner(), settings.inquirer) + "/" + NAME);
        return new OwnerVisit(visitor, Jid.of(record.call + "/" + NAME), settings.passwordForVisit());
    }

    Presence join() {
        Element request = CallJoin.withoutHistory(Element.of("x", Muc.NAMESPACE).build());
        return CallJoin.withPassword(Presence.of(Presence.Type.AVAILABLE, visitor, occupant, request), password);
    }

    /** Returns the question whether the room exists, and whether it is persistent (XEP-0045 6.4). */
    Iq query(String id) {
        Element query = Element.of("query", Muc.INFO).build();
        return Iq.of(Iq.Type.GET, visitor, occupant.bare(), id, query);
    }

    Presence departure() {
        return Presence.of(Presence.Type.UNAVAILABLE, visitor, occupant);
    }

    /** Returns the visitor as the first participant of a restoration. */
    Seat seat(boolean hasCreatedRoom) {
        Seat seat = new Seat(visitor, occupant, Instant.EPOCH);
        seat.affiliation = "owner";
        seat.grantedAffiliation = "owner";
        seat.password = password;
        seat.hasCreatedRoom = hasCreatedRoom;
        return seat;
    }
}
