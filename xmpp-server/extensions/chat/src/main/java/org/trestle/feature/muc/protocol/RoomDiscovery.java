package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Builds the service discovery replies of room services and rooms (XEP-0045 6, XEP-0030, XEP-0128). */
final class RoomDiscovery {
    static final String INFO = "http://jabber.org/protocol/disco#info";
    static final String ITEMS = "http://jabber.org/protocol/disco#items";

    /** The maximum number of rooms on one page of the room list. */
    private static final int MAX_PAGE_ROOMS = 200;

    private RoomDiscovery() {}

    /** Builds the disco#info result of a MUC service. */
    static Element service(RoomRules rules, List<RoomExtension> extensions) {
        List<String> features = new ArrayList<>(List.of(
                INFO,
                ITEMS,
                MucElements.NAMESPACE,
                MucElements.NAMESPACE + "#stable_id",
                OccupantIds.NAMESPACE,
                ResultSetPage.NAMESPACE,
                "urn:xmpp:ping"));
        if (rules.areMeetings()) {
            // If the service has this feature, Smack accepts only presence with its own ID as the answer to a
            // departure.
            // A destruction that crosses the departure has no ID, and would block Jicofo's input until its timeout.
            features.remove(MucElements.NAMESPACE + "#stable_id");
        }
        features.addAll(rules.features());
        extensions.forEach(each -> features.addAll(each.serviceFeatures()));
        return info("Rooms", features, null);
    }

    static Element rooms(Collection<LiveRoom> all, String domain, Element request) throws RoomException {
        List<LiveRoom> listed = all.stream()
                .filter(each -> each.address().domain().equals(domain))
                .filter(each -> {
                    Room room = each.room();
                    return room != null && room.config().listed() && !room.locked();
                })
                .sorted((one, other) ->
                        one.address().toString().compareTo(other.address().toString()))
                .toList();
        ResultSetPage<LiveRoom> page;
        try {
            page = ResultSetPage.of(
                            request,
                            listed,
                            each -> true,
                            each -> each.address().toString())
                    .atMost(MAX_PAGE_ROOMS);
        } catch (StanzaErrorException refused) {
            throw new RoomException(refused.error());
        }
        Element.Builder query = Element.of("query", ITEMS);
        page.items()
                .forEach(each -> query.child(Element.of("item", ITEMS)
                        .attribute("jid", each.address().toString())
                        .attribute("name", name(each))
                        .build()));
        boolean paged = !page.isLast() || request.child("set", ResultSetPage.NAMESPACE) != null;
        return query.child(paged ? page.set() : null).build();
    }

    private static String name(LiveRoom live) {
        Room room = live.room();
        String given = room == null ? "" : room.config().name();
        return given.isEmpty() ? live.address().local() : given;
    }

    static Element room(LiveRoom live, RoomRules rules, List<RoomExtension> extensions) throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        RoomConfig config = room.config();
        Set<String> features = new TreeSet<>(List.of(
                INFO,
                ITEMS,
                MucElements.NAMESPACE,
                MucElements.STANZA_ID,
                OccupantIds.NAMESPACE,
                MucElements.NAMESPACE + "#stable_id",
                RoomRegistrationHandler.TYPE,
                "urn:xmpp:ping",
                config.persistent() ? "muc_persistent" : "muc_temporary",
                config.listed() ? "muc_public" : "muc_hidden",
                config.membersOnly() || rules.hasLobby(live.address()) ? "muc_membersonly" : "muc_open",
                config.moderated() ? "muc_moderated" : "muc_unmoderated",
                config.nonAnonymous() ? "muc_nonanonymous" : "muc_semianonymous",
                config.password().isEmpty() ? "muc_unsecured" : "muc_passwordprotected"));
        List<Field> fields = new ArrayList<>(List.of(
                field("description", config.description()),
                field("occupants", Integer.toString(live.primaryOccupants().size())),
                field("lang", config.language()),
                field("changesubject", config.allowSubjectChange() ? "1" : "0"),
                Field.result("muc#maxhistoryfetch", List.of(Integer.toString(config.historyLength())))));
        rules.fields(live.address()).forEach((name, value) -> fields.add(Field.result(name, List.of(value))));
        for (RoomExtension each : extensions) {
            features.addAll(each.features());
            fields.addAll(each.fields(live.address()));
        }
        Room.Subject subject = room.subject();
        if (subject != null && isOpenToAll(config)) {
            Element subjectElement = org.trestle.protocol.stanza.Payload.of(subject.content())
                    .child("subject", org.trestle.protocol.xml.Namespaces.CLIENT);
            fields.add(field("subject", subjectElement == null ? "" : subjectElement.text()));
        }
        return info(name(live), features, DataForm.result(MucElements.NAMESPACE + "#roominfo", fields));
    }

    /** Returns whether users outside the room may see what happens in it. */
    private static boolean isOpenToAll(RoomConfig config) {
        return config.listed() && !config.membersOnly() && config.password().isEmpty();
    }

    private static Field field(String name, String value) {
        return Field.result("muc#roominfo_" + name, List.of(value));
    }

    private static Element info(String name, Collection<String> features, @Nullable DataForm form) {
        Element.Builder query = Element.of("query", INFO)
                .child(Element.of("identity", INFO)
                        .attribute("category", "conference")
                        .attribute("type", "text")
                        .attribute("name", name)
                        .build());
        features.forEach(each ->
                query.child(Element.of("feature", INFO).attribute("var", each).build()));
        return query.child(form == null ? null : form.element()).build();
    }

    /** Lists the occupants. Users outside the room get the list only if the room is public and anybody may join it. */
    static Element occupants(LiveRoom live, RoomRules rules, String session) throws RoomException {
        RoomConfig config = RoomPresenceHandler.room(live).config();
        Element.Builder query = Element.of("query", ITEMS);
        Occupant requester = live.occupantOf(session);
        if (isOpenToAll(config) || requester != null) {
            for (Occupant each : live.primaryOccupants().stream()
                    .filter(live::isVisible)
                    .filter(other -> requester == null
                            || other.nick().equals(requester.nick())
                            || rules.seesPresence(live.address(), requester.jid(), other.jid()))
                    .toList()) {
                query.child(Element.of("item", ITEMS)
                        .attribute("jid", live.occupantJid(each.nick()).toString())
                        .build());
            }
        }
        return query.build();
    }

    /** Returns the user's reserved nickname, whether or not the user is in the room (XEP-0045 7.12). */
    static Element node(String node, @Nullable String name) throws RoomException {
        RoomException.when(
                node.equals(MucElements.NAMESPACE + "#traffic"),
                Condition.SERVICE_UNAVAILABLE,
                "this room does not publish a list of allowed traffic");
        RoomException.when(!node.equals("x-roomuser-item"), Condition.ITEM_NOT_FOUND, "this room has no such node");
        Element.Builder query = Element.of("query", INFO).attribute("node", node);
        return name == null
                ? query.build()
                : query.child(Element.of("identity", INFO)
                                .attribute("category", "conference")
                                .attribute("type", "text")
                                .attribute("name", name)
                                .build())
                        .build();
    }
}
