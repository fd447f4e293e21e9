package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.form.Field.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * Handles registration with a room, which makes a user a member with a reserved nickname (XEP-0045 7.10). If membership
 * would give the user access to the room or voice in it, an administrator must approve the registration first (XEP-0045
 * 9.9).
 */
final class RoomRegistrationHandler {
    static final String NAMESPACE = "jabber:iq:register";
    static final String TYPE = MucElements.NAMESPACE + "#register";
    private static final String NICKNAME_FIELD = "muc#register_roomnick";
    private static final String ALLOW_FIELD = "muc#register_allow";
    private static final String JID_FIELD = "muc#jid";

    private final RoomStore store;
    private final ReservedNicknames names;
    private final RoomAdminHandler adminHandler;

    RoomRegistrationHandler(RoomStore store, ReservedNicknames names, RoomAdminHandler adminHandler) {
        this.store = store;
        this.names = names;
        this.adminHandler = adminHandler;
    }

    private Room requireRegistrable(LiveRoom live, Jid requester) throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        RoomException.when(
                store.rules(live).areMeetings(),
                Condition.SERVICE_UNAVAILABLE,
                "meeting rooms do not support registration");
        RoomException.when(
                room.affiliation(requester) == Affiliation.OUTCAST,
                Condition.NOT_ALLOWED,
                "you are banned from this room");
        RoomException.when(
                room.locked() && room.affiliation(requester) != Affiliation.OWNER,
                Condition.ITEM_NOT_FOUND,
                "this room is locked until its owner has configured it");
        return room;
    }

    /** Returns the registration form, or the reserved nickname if the user is already registered. */
    Element form(LiveRoom live, Jid requester) throws RoomException {
        requireRegistrable(live, requester);
        Element.Builder query = Element.of("query", NAMESPACE);
        String known = names.of(live.address(), requester);
        if (known != null) {
            return query.child(Element.of("registered", NAMESPACE).build())
                    .child("username", known)
                    .build();
        }
        String title = "Register with this room";
        Field name = new Field(NICKNAME_FIELD, Kind.TEXT_SINGLE, "Room nickname", true, List.of(), List.of());
        return query.child("instructions", title)
                .child(DataForm.of(DataForm.Type.FORM, TYPE, title, null, List.of(name))
                        .element())
                .build();
    }

    /**
     * Handles a submitted registration form, or a request to cancel a registration. If administrators must approve the
     * registration, the messages that ask them are added to {@code outgoing}.
     */
    @Nullable
    Change submit(LiveRoom live, Element query, Jid requester, List<Message> outgoing) throws RoomException {
        Room room = requireRegistrable(live, requester);
        if (query.child("remove", NAMESPACE) != null) {
            Affiliation now = room.affiliation(requester);
            return now == Affiliation.MEMBER
                    ? adminHandler.affiliate(
                            live,
                            requester,
                            Affiliation.NONE,
                            change -> {}) // Removing the membership also releases the reserved nickname.
                    : adminHandler.affiliate(
                            live, requester, now, change -> names.release(change, live.address(), requester));
        }
        store.limits().requireAccount(requester, "register with a room");
        Element x = query.child("x", DataForm.NAMESPACE);
        DataForm form = RoomException.ifNull(
                x == null ? null : DataForm.read(x),
                Condition.BAD_REQUEST,
                "the request must contain the registration form");
        RoomConfig config = room.config();
        boolean member = room.affiliation(requester).atLeast(Affiliation.MEMBER);
        live.snapshot().requireSameSessionsOf(requester.bare().toString());
        List<Role> roles = live.occupants().stream()
                .filter(each -> each.jid().bare().equals(requester.bare()))
                .map(Occupant::role)
                .toList();
        RoomException.when(
                !member && !config.membersOnly() && !config.password().isEmpty() && roles.isEmpty(),
                Condition.NOT_AUTHORIZED,
                "this room has a password; enter the room before you register");
        String name = name(live, requester, form);
        if (member || !(config.membersOnly() || config.moderated() || roles.contains(Role.VISITOR))) {
            return register(live, room, requester, name);
        }
        // Add a body for clients that cannot display forms. A body also ensures that the message is stored for an
        // administrator who is offline.
        Element body = Element.of("body", Namespaces.CLIENT)
                .text(requester.bare() + " wants to become a member of this room, as " + name + ".")
                .build();
        for (Map.Entry<String, Affiliation> each : room.affiliations().entrySet()) {
            if (each.getValue().atLeast(Affiliation.ADMIN)) {
                outgoing.add(Message.of(
                        Message.Type.NORMAL,
                        live.address(),
                        Jid.of(each.getKey()),
                        body,
                        approvalForm(requester, name).element()));
            }
        }
        return null;
    }

    private String name(LiveRoom live, Jid user, DataForm form) throws RoomException {
        return names.requireAvailable(live, user, form.value(NICKNAME_FIELD));
    }

    private @Nullable Change register(LiveRoom live, Room room, Jid user, String name) throws RoomException {
        Affiliation now = room.affiliation(user);
        return adminHandler.affiliate(
                live,
                user,
                now.atLeast(Affiliation.MEMBER) ? now : Affiliation.MEMBER,
                change -> names.reserve(change, live.address(), user, name));
    }

    private static DataForm approvalForm(Jid user, String name) {
        List<Field> fields = new ArrayList<>(List.of(
                Field.of(Kind.JID_SINGLE, JID_FIELD, "Address", user.bare().toString()),
                Field.of(Kind.TEXT_SINGLE, NICKNAME_FIELD, "Room nickname", name),
                Field.of(Kind.BOOLEAN, ALLOW_FIELD, "Approve the registration", "0")));
        return DataForm.of(
                DataForm.Type.FORM,
                TYPE,
                "Registration request",
                "To make this user a member of the room, approve the request.",
                fields);
    }

    /** Handles an administrator's reply to an approval request. */
    @Nullable
    Change handleApproval(LiveRoom live, DataForm form, Jid from) throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        RoomException.when(
                !room.affiliation(from).atLeast(Affiliation.ADMIN),
                Condition.FORBIDDEN,
                "only administrators and owners may approve registrations");
        String allow = form.value(ALLOW_FIELD);
        if (!"1".equals(allow) && !"true".equals(allow)) {
            return null;
        }
        String user = form.value(JID_FIELD);
        Jid applicant = RoomException.ifNull(
                user == null ? null : Jid.parse(user),
                Condition.JID_MALFORMED,
                JID_FIELD + " must contain the JID of the new member");
        return register(live, room, applicant, name(live, applicant, form));
    }
}
