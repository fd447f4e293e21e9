package org.trestle.feature.muc.protocol;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;

/**
 * The behavior that a XEP adds to all rooms, regardless of their {@link RoomRules}. The methods run on the requester's
 * event loop and must not block.
 */
public interface RoomExtension {
    /** Returns the features that every room advertises. */
    default List<String> features() {
        return List.of();
    }

    /** Returns the features that every room service advertises. */
    default List<String> serviceFeatures() {
        return List.of();
    }

    /** Returns additional fields for the room's service discovery information (XEP-0128). */
    default List<Field> fields(BareJid room) {
        return List.of();
    }

    /** Returns whether {@link #handle} handles an IQ request to a room with this child element. */
    default boolean handles(Iq.Type type, Element request) {
        return false;
    }

    /** Handles a request, and replies through {@link RoomQuery#read} or {@link RoomQuery#change}. */
    default void handle(RoomQuery query) throws RoomException {}

    /**
     * Returns whether the room itself answers this request when an occupant sends it to its own occupant JID, as with a
     * self-ping (XEP-0410). Otherwise the request is forwarded to the client.
     */
    default boolean answersForOccupant(Element request) {
        return false;
    }

    /**
     * Refuses a message that must not pass through a room. This is called for every message, so it should avoid
     * parsing.
     */
    default void checkMessage(Message message) throws RoomException {}

    /**
     * Returns additional elements for an invitation that the room forwards. {@code invite} is the element that the
     * inviter sent.
     */
    default List<Element> invitation(BareJid room, Element invite, @Nullable String password) {
        return List.of();
    }
}
