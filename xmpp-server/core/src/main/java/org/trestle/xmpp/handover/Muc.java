package org.trestle.xmpp.handover;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** The parts of XEP-0045 that a handover reads and writes. */
public final class Muc {
    static final String NAMESPACE = "http://jabber.org/protocol/muc";
    static final String USER = NAMESPACE + "#user";
    static final String ADMIN = NAMESPACE + "#admin";
    static final String OWNER = NAMESPACE + "#owner";
    static final String INFO = "http://jabber.org/protocol/disco#info";

    static final Element DESTRUCTION = Element.of("query", OWNER)
            .child(Element.of("destroy", OWNER).build())
            .build();

    /** Tells a client that the server reports a departure in place of the bridge, so media that still flows may continue. */
    private static final Element WITHDRAWN =
            Element.of("withdrawn", CallProtocol.NAMESPACE).build();

    private Muc() {}

    /** What a room's presence says about an occupant. An attribute that the room has omitted is empty. */
    record Status(String role, String affiliation, @Nullable String nickname, List<String> codes) {
        static Status of(Presence presence) {
            Element user = presence.child("x", USER);
            Element item = user == null ? null : user.child("item", USER);
            List<String> codes = Stream.ofNullable(user)
                    .flatMap(each -> each.children().stream())
                    .filter(each -> each.is("status", USER))
                    .map(each -> Objects.toString(each.attribute("code"), ""))
                    .toList();
            String role = known(item, "role", List.of("moderator", "participant", "visitor", "none"));
            return new Status(role, affiliationOf(item), item == null ? null : item.attribute("nick"), codes);
        }

        boolean isSelfPresence() {
            return codes.contains("110");
        }

        boolean isNewRoom() {
            return codes.contains("201");
        }

        /** Returns the affiliation for which a departing occupant was removed, or an empty string (XEP-0045 9.1 and 9.4). */
        String affiliationOfRemoval() {
            return codes.contains("301") || affiliation.equals("outcast")
                    ? "outcast"
                    : codes.contains("321") ? "none" : "";
        }

        boolean isNicknameChange() {
            return codes.contains("303");
        }
    }

    static String affiliationOf(@Nullable Element item) {
        return known(item, "affiliation", List.of("owner", "admin", "member", "none", "outcast"));
    }

    private static String known(@Nullable Element item, String attribute, List<String> values) {
        String value = item == null ? null : item.attribute(attribute);
        return value != null && values.contains(value) ? value : "";
    }

    /** Orders roles, or affiliations, by their rights. */
    static int rank(String roleOrAffiliation) {
        return switch (roleOrAffiliation) {
            case "owner" -> 2;
            case "admin", "moderator" -> 1;
            case "visitor" -> -1;
            default -> 0;
        };
    }

    /** Returns whether an available presence can make its sender a participant. Old clients omit the MUC element. */
    public static boolean isJoin(Presence presence) {
        Jid to = presence.to();
        return to != null
                && to.local() != null
                && (to.resource() != null || presence.content().hasChild("x", NAMESPACE));
    }

    /** Returns whether a join asks for an answer. Without the MUC element, it may be a peer's directed presence. */
    public static boolean expectsAnswer(Stanza join) {
        return join.content().hasChild("x", NAMESPACE);
    }

    public static boolean isDestruction(Stanza stanza) {
        return AddressUse.of(stanza) == AddressUse.ADMINISTRATION
                && destroys(stanza.children().get(0));
    }

    /** A program checks its sender's rights by the query's namespace, and ignores the elements of the other one. */
    static boolean destroys(Element query) {
        return query.is("query", OWNER) && query.child("destroy", OWNER) != null;
    }

    /** Returns whether a request declares its room as persistent. */
    public static boolean makesPersistent(Stanza stanza) {
        CallSettings settings = new CallSettings();
        if (AddressUse.of(stanza) == AddressUse.ADMINISTRATION && stanza.from() != null) {
            settings.accept(stanza.from(), stanza.children().get(0), nickname -> null);
        }
        return settings.isPersistent();
    }

    /** Returns the MUC element of a room's own message, or null. A second element can be one that a user has sent. */
    static @Nullable Element announcementOf(Message message) {
        Stream<Element> children = message.type() == Message.Type.NORMAL ? message.children().stream() : Stream.of();
        List<Element> all = children.filter(each -> each.is("x", USER)).toList();
        return all.size() == 1 ? all.get(0) : null;
    }

    static boolean hasFeature(Iq info, String feature) {
        Element query = info.isError() ? null : info.child("query", INFO);
        return query != null && query.children().stream().anyMatch(each -> feature.equals(each.attribute("var")));
    }

    /** Returns the password of a join, or an empty string. */
    static String passwordOf(Presence join) {
        Element request = join.child("x", NAMESPACE);
        Element password = request == null ? null : request.child("password", NAMESPACE);
        return password == null ? "" : password.text();
    }

    /** Returns a request with a single item, because some services ignore further ones. */
    static Element adminQuery(String subjectAttribute, String subject, String attribute, String value) {
        Element.Builder item = Element.of("item", ADMIN).attribute(subjectAttribute, subject);
        return Element.of("query", ADMIN)
                .child(item.attribute(attribute, value).build())
                .build();
    }

    /** Returns the presence that tells an occupant of its removal for a technical reason (XEP-0045 7.14). */
    public static Presence removal(Jid occupant, Jid user, String reason) {
        Element item = Element.of("item", USER)
                .attribute("affiliation", "none")
                .attribute("role", "none")
                .child("reason", reason)
                .build();
        Element.Builder removal = Element.of("x", USER)
                .child(item)
                .child(status("110"))
                .child(status("333"))
                .child(WITHDRAWN);
        return Presence.of(Presence.Type.UNAVAILABLE, occupant, user, removal.build());
    }

    /** Returns the presence that tells an occupant of another one's departure (XEP-0045 7.14). */
    public static Presence departure(Jid occupant, Jid user) {
        Element item = Element.of("item", USER)
                .attribute("affiliation", "none")
                .attribute("role", "none")
                .build();
        return Presence.of(
                Presence.Type.UNAVAILABLE,
                occupant,
                user,
                Element.of("x", USER).child(item).child(WITHDRAWN).build());
    }

    private static Element status(String code) {
        return Element.of("status", USER).attribute("code", code).build();
    }
}
