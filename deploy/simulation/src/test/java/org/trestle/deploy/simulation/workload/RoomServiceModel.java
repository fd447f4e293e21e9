package org.trestle.deploy.simulation.workload;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;

/** The rooms of one instance that have owners, passwords and bans (XEP-0045), and can be persistent. */
public final class RoomServiceModel {
    static final String PREFIX = "room";
    static final String MUC = "http://jabber.org/protocol/muc";
    static final String SECRET = "muc#roomconfig_roomsecret";
    static final String PERSISTENT = "muc#roomconfig_persistentroom";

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
    private final Map<Jid, Set<Jid>> occupants = new HashMap<>();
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

    void handle(Stanza stanza) {
        Jid room = stanza.to().bare();
        Settings settings = cache.computeIfAbsent(
                room, same -> storage.containsKey(room) ? storage.get(room).copy() : null);
        Set<Jid> present = occupants.computeIfAbsent(room, first -> new HashSet<>());
        if (stanza instanceof Iq iq && iq.isRequest()) {
            configure(iq, settings);
        } else if (stanza instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE) {
            if (settings == null) {
                create(presence);
            } else {
                join(presence, settings);
            }
        } else if (stanza instanceof Presence presence && !presence.isError() && present.remove(presence.from())) {
            confirm(presence, settings, "");
            if (present.isEmpty() && !settings.isPersistent()) {
                cache.remove(room);
            }
        }
    }

    private void create(Presence join) {
        switch (newRooms) {
            case CREATED -> {
                Settings settings = new Settings(Map.of(), Map.of(join.from().bare(), "owner")).copy();
                cache.put(join.to().bare(), settings);
                occupants.get(join.to().bare()).add(join.from());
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
        } else if (!secret.isEmpty() && (password == null || !secret.equals(password.text()))) {
            refuse(join, StanzaError.Condition.NOT_AUTHORIZED);
        } else {
            occupants.get(join.to().bare()).add(join.from());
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
            } else if (change.attribute("affiliation") != null) {
                settings.affiliations.put(Jid.of(change.attribute("jid")), change.attribute("affiliation"));
            }
        }
        if (settings.isPersistent()) {
            storage.put(request.to(), settings.copy());
        }
        output.accept(request.result());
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
