package org.trestle.operations.migration.ejabberd;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.ImportedRoom;
import org.trestle.operations.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.Text;
import org.trestle.runtime.shell.ConsoleException;

/** Converts the Erlang terms that occur in both of ejabberd's databases. */
final class EjabberdTerms {
    private EjabberdTerms() {}

    /**
     * Converts an Erlang tuple {@code {User, Server}} or {@code {User, Server, Resource}} to a JID string. Empty parts
     * are omitted.
     */
    static String address(LuaOrErlangValue parts) {
        String user = parts.get(0).text();
        String resource = parts.items().size() > 2 ? parts.get(2).text() : "";
        return (user.isEmpty() ? "" : user + "@") + parts.get(1).text() + (resource.isEmpty() ? "" : "/" + resource);
    }

    static BareJid owner(LuaOrErlangValue parts) {
        return BareJid.of(parts.get(0).text() + "@" + parts.get(1).text());
    }

    static List<String> addresses(LuaOrErlangValue list) {
        return list.items().stream().map(EjabberdTerms::address).toList();
    }

    /** Converts an Erlang timestamp, {@code {Megaseconds, Seconds, Microseconds}}, to an {@link Instant}. */
    static Instant time(LuaOrErlangValue timestamp) {
        return Instant.ofEpochSecond(
                timestamp.get(0).number() * 1_000_000 + timestamp.get(1).number(),
                timestamp.get(2).number() * 1000);
    }

    /** Converts a list of {@code {Name, Value}}, so that {@link LuaOrErlangValue#get(String)} finds the values. */
    static LuaOrErlangValue properties(LuaOrErlangValue list) {
        Map<String, LuaOrErlangValue> fields = new LinkedHashMap<>();
        list.items().forEach(pair -> fields.put(pair.get(0).text(), pair.get(1)));
        return new LuaOrErlangValue(null, List.of(), fields);
    }

    /**
     * Converts an Erlang tuple {@code {xmlel, Name, Attributes, Children}} to an XML element. {@code inherited} is the
     * namespace to use if the element declares none.
     */
    static Element element(LuaOrErlangValue term, String inherited) {
        if (!term.get(0).is("xmlel")) {
            throw new IllegalArgumentException("the XML is stored in an unknown form");
        }
        LuaOrErlangValue attributes = properties(term.get(2));
        List<Attribute> converted = new ArrayList<>();
        attributes.fields().forEach((name, value) -> {
            Attribute attribute = ImportXmlElements.attribute(name, value.text());
            if (attribute != null) {
                converted.add(attribute);
            }
        });
        String namespace = attributes.get("xmlns").textOr(inherited);
        List<ElementContent> content = new ArrayList<>();
        for (LuaOrErlangValue child : term.get(3).items()) {
            content.add(child.get(0).is("xmlcdata") ? new Text(child.get(1).text()) : element(child, namespace));
        }
        String name = term.get(1).text();
        int colon = name.indexOf(':');
        return new Element(
                colon < 0
                        ? namespace
                        : attributes.get("xmlns:" + name.substring(0, colon)).textOr(namespace),
                name.substring(colon + 1),
                converted,
                content);
    }

    /**
     * Returns the values of a PEP node's option. Every option has a single value, except the list of allowed roster
     * groups.
     */
    static List<String> optionValues(LuaOrErlangValue value) {
        return value.isScalar()
                ? List.of(value.text())
                : value.items().stream()
                        .filter(LuaOrErlangValue::isScalar)
                        .map(LuaOrErlangValue::text)
                        .toList();
    }

    /**
     * Imports one entry of ejabberd's roster table as a roster item, a pending subscription request, or both. ejabberd
     * also stores unanswered requests from strangers in this table but hides them from clients, so those do not become
     * roster items.
     */
    static void contact(ImportSink sink, BareJid account, Element item, boolean pendingIn, String request)
            throws ConsoleException {
        boolean onlyRequest = pendingIn
                && "none".equals(item.attribute("subscription"))
                && item.attribute("ask") == null
                && item.attribute("name") == null
                && item.children().isEmpty();
        if (!onlyRequest) {
            sink.contact(account, item);
        }
        if (pendingIn) {
            sink.subscriptionRequest(
                    account, ImportXmlElements.subscriptionRequest(ImportXmlElements.required(item, "jid"), request));
        }
    }

    static ImportedRoom room(BareJid address, LuaOrErlangValue optionList) {
        LuaOrErlangValue options = properties(optionList);
        boolean membersOnly = options.get("members_only").flagOr(false);
        // Import a room as unmoderated if members_by_default is set, even if ejabberd marks it as moderated. That
        // option gives every occupant voice.
        boolean moderated = options.get("moderated").flagOr(true)
                && !options.get("members_by_default").flagOr(true);
        RoomConfig config = new RoomConfig(
                options.get("title").textOr(""),
                options.get("description").textOr(""),
                options.get("lang").textOr(""),
                true,
                options.get("public").flagOr(true),
                membersOnly,
                moderated,
                !options.get("anonymous").flagOr(true),
                !membersOnly || options.get("allow_user_invites").flagOr(false),
                options.get("allow_change_subj").flagOr(true),
                options.get("password_protected").flagOr(false)
                        ? options.get("password").textOr("")
                        : "",
                Integer.parseInt(options.get("max_users").textOr("0").replace("none", "0")),
                RoomConfig.DEFAULT.historyLength());
        String privateMessages = options.get("allowpm")
                .textOr(options.get("allow_private_messages").flagOr(true) ? "anyone" : "none");
        List<String> broadcast = optionValues(options.get("presence_broadcast"));
        RoomPrivacySettings privacy = new RoomPrivacySettings(
                privateMessages,
                RoomPrivacySettings.ROLES.stream()
                        .filter(role -> broadcast.isEmpty() || broadcast.contains(role))
                        .toList(),
                List.of());
        Map<String, String> affiliations = new LinkedHashMap<>();
        for (LuaOrErlangValue entry : options.get("affiliations").items()) {
            affiliations.put(address(entry.get(0)), first(entry.get(1)));
        }
        LuaOrErlangValue subject = options.get("subject");
        String vCard = options.get("vcard").textOr("");
        return new ImportedRoom(
                address,
                config,
                privacy,
                options.get("mam").flagOr(false),
                affiliations,
                Map.of(),
                subject.items().isEmpty()
                        ? subject.textOr("")
                        : subject.get(0).get(2).text(),
                first(options.get("subject_author")),
                vCard.isEmpty() ? null : Element.parse(vCard));
    }

    /**
     * Returns the text of a term, or of its first element if it is a tuple. Some values are a plain text in one version
     * of ejabberd, and a tuple that starts with that text in another.
     */
    private static String first(LuaOrErlangValue term) {
        return term.items().isEmpty() ? term.textOr("") : term.get(0).text();
    }
}
