package org.trestle.deploy.simulation.workload;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/** The rooms of one instance that have owners, passwords, members and bans (XEP-0045), and can be persistent. */
public final class RoomServiceModel {
    static final String PREFIX = "room";
    static final String MUC = "http://jabber.org/protocol/muc";
    static final String SECRET = "muc#roomconfig_roomsecret";
    static final String PERSISTENT = "muc#roomconfig_persistentroom";
    static final String MEMBERS_ONLY = "muc#roomconfig_membersonly";
    private static final String INFO = "http://jabber.org/protocol/disco#info";

    /** How the program treats the first join of a room. A broken one still answers pings, and serves its other rooms. */
    public enum NewRooms {
        CREATED,
        REFUSED,
        IGNORED
    }

    record Settings(Map<String, String> fields, Map<Jid, String> affiliations) {
        Settings copy() {
            return new Settings(new HashMap<>(fields), new HashMap<>(affiliations));
        }

        String affiliationOf(Jid user) {
            return affiliations.getOrDefault(user.bare(), "none");
        }

        boolean isPersistent() {
            return "1".equals(fields.get(PERSISTENT));
        }
    }

    private final Map<Jid, Settings> storage;
    private final Map<Jid, Settings> cache = new HashMap<>();

    /** The occupants' addresses, by room and user. */
    private final Map<Jid, Map<Jid, Jid>> occupants = new HashMap<>();

    private final Consumer<Stanza> output;
    private NewRooms newRooms = NewRooms.CREATED;

    RoomServiceModel(Map<Jid, Settings> storage, Consumer<Stanza> output) {
        this.storage = storage;
        this.output = output;
    }

    public void setNewRooms(NewRooms treatment) {
        newRooms = treatment;
    }

    void crash() {
        cache.clear();
        occupants.clear();
    }

    /** Stores a room as another instance has it now, unless this one has a copy. */
    void copyFrom(RoomServiceModel other, Jid room) {
        Settings settings = other.storage.get(room);
        if (settings != null) {
            storage.putIfAbsent(room, settings.copy());
        }
    }

    void handle(Stanza stanza) {
        Jid room = stanza.to().bare();
        Settings settings = cache.computeIfAbsent(
                room, same -> storage.containsKey(room) ? storage.get(room).copy() : null);
        Map<Jid, Jid> present = occupants.computeIfAbsent(room, first -> new LinkedHashMap<>());
        if (stanza instanceof Iq iq && iq.type() == Iq.Type.GET && settings != null) {
            String lifetime = settings.isPersistent() ? "muc_persistent" : "muc_temporary";
            output.accept(iq.result(
                    Element.parse("<query xmlns='%s'><feature var='%s'/></query>".formatted(INFO, lifetime))));
        } else if (stanza instanceof Iq iq && iq.isRequest()) {
            configure(iq, settings);
        } else if (stanza instanceof Message message && !message.isError() && present.containsKey(message.from())) {
            invite(message, settings);
        } else if (stanza instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE) {
            if (settings == null) {
                create(presence);
            } else {
                join(presence, settings);
            }
        } else if (stanza instanceof Presence presence
                && !presence.isError()
                && present.remove(presence.from()) != null) {
            confirm(presence, settings, "");
            if (present.isEmpty() && !settings.isPersistent()) {
                cache.remove(room);
            }
        }
    }

    /** Like Prosody, it makes the invited user a member, and tells only the owners who are present. */
    private void invite(Message invitation, Settings settings) {
        Jid room = invitation.to();
        Jid user = Jid.of(invitation.child("x", MUC + "#user").firstChild().attribute("to"));
        if (settings.affiliationOf(user).equals("none")) {
            settings.affiliations.put(user.bare(), "member");
            save(room, settings);
            occupants.get(room).keySet().stream()
                    .filter(each -> settings.affiliationOf(each).equals("owner"))
                    .forEach(each -> tell(room, each, "<item affiliation='member' jid='" + user.bare() + "'/>"));
        }
        tell(room, user, "<invite/>");
    }

    private void tell(Jid room, Jid user, String content) {
        Element element = Element.parse("<x xmlns='" + MUC + "#user'>" + content + "</x>");
        output.accept(new Message(Message.Type.NORMAL, user, room, null, null, Payload.of(element)));
    }

    private void save(Jid room, Settings settings) {
        if (settings.isPersistent()) {
            storage.put(room, settings.copy());
        }
    }

    private void create(Presence join) {
        switch (newRooms) {
            case CREATED -> {
                Settings settings = new Settings(Map.of(), Map.of(join.from().bare(), "owner")).copy();
                cache.put(join.to().bare(), settings);
                occupants.get(join.to().bare()).put(join.from(), join.to());
                confirm(join, settings, "<status code='201'/>");
            }
            case REFUSED -> refuse(join, StanzaError.Condition.SERVICE_UNAVAILABLE);
            case IGNORED -> {}
        }
    }

    private void join(Presence join, Settings settings) {
        Element request = join.child("x", MUC);
        Element password = request == null ? null : request.child("password", MUC);
        String secret = settings.fields.getOrDefault(SECRET, "");
        if (settings.affiliationOf(join.from()).equals("outcast")) {
            refuse(join, StanzaError.Condition.FORBIDDEN);
        } else if (settings.fields.containsKey(MEMBERS_ONLY)
                && settings.affiliationOf(join.from()).equals("none")) {
            refuse(join, StanzaError.Condition.REGISTRATION_REQUIRED);
        } else if (!secret.isEmpty() && (password == null || !secret.equals(password.text()))) {
            refuse(join, StanzaError.Condition.NOT_AUTHORIZED);
        } else {
            occupants.get(join.to().bare()).put(join.from(), join.to());
            confirm(join, settings, "");
        }
    }

    private void configure(Iq request, @Nullable Settings settings) {
        if (settings == null || !settings.affiliationOf(request.from()).equals("owner")) {
            refuse(request, settings == null ? StanzaError.Condition.ITEM_NOT_FOUND : StanzaError.Condition.FORBIDDEN);
            return;
        }
        for (Element change : request.children().get(0).children()) {
            if (change.name().equals("x")) {
                change.children()
                        .forEach(field -> settings.fields.put(
                                field.attribute("var"), field.firstChild().text()));
            } else if (change.attribute("affiliation") != null && !affiliate(request.to(), change, settings)) {
                refuse(request, StanzaError.Condition.BAD_REQUEST);
                return;
            }
        }
        save(request.to(), settings);
        output.accept(request.result());
    }

    /** Returns false for an unknown nickname. An occupant gets its new presence, or is removed, before the request gets its result. */
    private boolean affiliate(Jid room, Element item, Settings settings) {
        Map<Jid, Jid> present = occupants.get(room);
        Jid account = item.attribute("jid") != null
                ? Jid.of(item.attribute("jid"))
                : present.keySet().stream()
                        .filter(each -> present.get(each).resource().equals(item.attribute("nick")))
                        .map(Jid::bare)
                        .findFirst()
                        .orElse(null);
        if (account == null) {
            return false;
        }
        settings.affiliations.put(account, item.attribute("affiliation"));
        for (Jid user : List.copyOf(present.keySet())) {
            if (settings.affiliationOf(user).equals("outcast")) {
                confirm(
                        Presence.of(Presence.Type.UNAVAILABLE, user, present.remove(user)),
                        settings,
                        "<status code='301'/>");
            } else if (user.bare().equals(account)) {
                confirm(Presence.of(Presence.Type.AVAILABLE, user, present.get(user)), settings, "");
            }
        }
        return true;
    }

    private void confirm(Presence presence, Settings settings, String status) {
        String affiliation = settings.affiliationOf(presence.from());
        String role = presence.type() == Presence.Type.UNAVAILABLE
                ? "none"
                : affiliation.equals("owner") ? "moderator" : "participant";
        Element user = Element.parse("<x xmlns='%s#user'><item affiliation='%s' role='%s'/><status code='110'/>%s</x>"
                .formatted(MUC, affiliation, role, status));
        output.accept(Presence.of(presence.type(), presence.to(), presence.from(), user));
    }

    private void refuse(Stanza stanza, StanzaError.Condition condition) {
        output.accept(StanzaError.of(condition).error(stanza));
    }
}
