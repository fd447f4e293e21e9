package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomConfig;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.form.DataForm;
import org.trestle.xmpp.form.Field;
import org.trestle.xmpp.form.Field.Kind;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Registration with a room, which makes a user a member with a reserved nickname (XEP-0045 7.10). The administrators are
 * asked first (9.9) if membership would give the user access or a voice.
 */
final class Registration {
    static final String NAMESPACE = "jabber:iq:register";
    static final String TYPE = Muc.NAMESPACE + "#register";
    private static final String NAME = "muc#register_roomnick";
    private static final String ALLOW = "muc#register_allow";
    private static final String WHO = "muc#jid";

    private final RoomBook book;
    private final RoomNames names;
    private final RoomPowers powers;

    Registration(RoomBook book, RoomNames names, RoomPowers powers) {
        this.book = book;
        this.names = names;
        this.powers = powers;
    }

    private Room open(LiveRoom live, Jid asker) throws Refused {
        Room room = RoomEntry.room(live);
        Refused.when(
                book.rules(live).areMeetings(),
                Condition.SERVICE_UNAVAILABLE,
                "meeting rooms do not support registration");
        Refused.when(
                room.affiliation(asker) == Affiliation.OUTCAST, Condition.NOT_ALLOWED, "you are banned from this room");
        Refused.when(
                room.locked() && room.affiliation(asker) != Affiliation.OWNER,
                Condition.ITEM_NOT_FOUND,
                "this room is locked until its owner has configured it");
        return room;
    }

    /** Returns the registration form, or the reserved nickname if the user is already registered. */
    Element form(LiveRoom live, Jid asker) throws Refused {
        open(live, asker);
        Element.Builder query = Element.of("query", NAMESPACE);
        String known = names.of(live.address(), asker);
        if (known != null) {
            return query.child(Element.of("registered", NAMESPACE).build())
                    .child("username", known)
                    .build();
        }
        String title = "Register with this room";
        Field name = new Field(NAME, Kind.TEXT_SINGLE, "Room nickname", true, List.of(), List.of());
        return query.child("instructions", title)
                .child(DataForm.of(DataForm.Type.FORM, TYPE, title, null, List.of(name))
                        .element())
                .build();
    }

    /**
     * Handles a submitted form or a cancellation. Approval requests for the administrators are added to
     * {@code afterwards}.
     */
    @Nullable
    Change take(LiveRoom live, Element query, Jid asker, List<Message> afterwards) throws Refused {
        Room room = open(live, asker);
        if (query.child("remove", NAMESPACE) != null) {
            Affiliation now = room.affiliation(asker);
            return now == Affiliation.MEMBER
                    ? powers.affiliate(
                            live, asker, Affiliation.NONE, change -> {}) // This also releases the reserved nickname.
                    : powers.affiliate(live, asker, now, change -> names.forget(change, live.address(), asker));
        }
        book.limits().requireAccount(asker, "register with a room");
        Element x = query.child("x", DataForm.NAMESPACE);
        DataForm form = Refused.without(
                x == null ? null : DataForm.read(x),
                Condition.BAD_REQUEST,
                "the request must contain the registration form");
        RoomConfig config = room.config();
        boolean member = room.affiliation(asker).atLeast(Affiliation.MEMBER);
        List<Role> roles = live.occupants().stream()
                .filter(each -> each.jid().bare().equals(asker.bare()))
                .map(Occupant::role)
                .toList();
        Refused.when(
                !member && !config.membersOnly() && !config.password().isEmpty() && roles.isEmpty(),
                Condition.NOT_AUTHORIZED,
                "this room has a password; enter the room before you register");
        String name = name(live, asker, form);
        if (member || !(config.membersOnly() || config.moderated() || roles.contains(Role.VISITOR))) {
            return register(live, room, asker, name);
        }
        // The body serves clients without form support, and causes the message to be stored for an offline
        // administrator.
        Element words = Element.of("body", Namespaces.CLIENT)
                .text(asker.bare() + " wants to become a member of this room, as " + name + ".")
                .build();
        for (Map.Entry<String, Affiliation> each : room.affiliations().entrySet()) {
            if (each.getValue().atLeast(Affiliation.ADMIN)) {
                afterwards.add(Message.of(
                        Message.Type.NORMAL,
                        live.address(),
                        Jid.of(each.getKey()),
                        words,
                        question(asker, name).element()));
            }
        }
        return null;
    }

    private String name(LiveRoom live, Jid who, DataForm form) throws Refused {
        return names.free(live, who, form.value(NAME));
    }

    private @Nullable Change register(LiveRoom live, Room room, Jid who, String name) throws Refused {
        Affiliation now = room.affiliation(who);
        return powers.affiliate(
                live,
                who,
                now.atLeast(Affiliation.MEMBER) ? now : Affiliation.MEMBER,
                change -> names.give(change, live.address(), who, name));
    }

    private static DataForm question(Jid who, String name) {
        List<Field> fields = new ArrayList<>(List.of(
                Field.of(Kind.JID_SINGLE, WHO, "Address", who.bare().toString()),
                Field.of(Kind.TEXT_SINGLE, NAME, "Room nickname", name),
                Field.of(Kind.BOOLEAN, ALLOW, "Approve the registration", "0")));
        return DataForm.of(
                DataForm.Type.FORM,
                TYPE,
                "Registration request",
                "To make this user a member of the room, approve the request.",
                fields);
    }

    /** Handles an administrator's reply to an approval request. */
    @Nullable
    Change answered(LiveRoom live, DataForm form, Jid from) throws Refused {
        Room room = RoomEntry.room(live);
        Refused.when(
                !room.affiliation(from).atLeast(Affiliation.ADMIN),
                Condition.FORBIDDEN,
                "only administrators and owners may approve registrations");
        String allow = form.value(ALLOW);
        if (!"1".equals(allow) && !"true".equals(allow)) {
            return null;
        }
        String who = form.value(WHO);
        Jid whom = Refused.without(
                who == null ? null : Jid.parse(who),
                Condition.JID_MALFORMED,
                WHO + " must contain the JID of the new member");
        return register(live, room, whom, name(live, whom, form));
    }
}
