package org.trestle.xmpp.feature.muc;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.form.Field;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.xml.Element;

/** What a XEP adds to all rooms, whatever their {@link RoomRules}. On the loop of whoever asks: nothing may block. */
public interface RoomExtension {
    /** What each room says it can do. */
    default List<String> features() {
        return List.of();
    }

    /** What each service says its rooms can do. */
    default List<String> serviceFeatures() {
        return List.of();
    }

    /** What else this room says of itself (XEP-0128). */
    default List<Field> fields(BareJid room) {
        return List.of();
    }

    /** Whether a request to a room with this element is for {@link #take}. */
    default boolean wants(Iq.Type type, Element request) {
        return false;
    }

    /** Answers by {@link RoomQuery#read} or {@link RoomQuery#change}. */
    default void take(RoomQuery query) throws Refused {}

    /** Whether the room itself says yes to this request of an occupant to his own name. */
    default boolean confirms(Element request) {
        return false;
    }

    /** Refuses what nobody may send through a room. Asked for each message, so it parses none without a cause. */
    default void screen(Message message) throws Refused {}

    /** What else stands in an invitation that a room passes on; {@code invite} is what the inviter has sent. */
    default List<Element> invitation(BareJid room, Element invite, @Nullable String password) {
        return List.of();
    }
}
