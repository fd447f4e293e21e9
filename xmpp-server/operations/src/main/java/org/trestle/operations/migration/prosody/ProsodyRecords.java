package org.trestle.operations.migration.prosody;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.ImportedPepNode;
import org.trestle.operations.migration.source.ImportedRoom;
import org.trestle.operations.migration.source.LuaOrErlangValue;
import org.trestle.operations.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Text;
import org.trestle.runtime.shell.ConsoleException;

/** Converts the records of Prosody's stores, and passes them to the sink. */
final class ProsodyRecords {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    /** Prosody separates the namespace of an attribute from its name with this character. */
    private static final char NAMESPACE_SEPARATOR = '\1';

    /** Maps Prosody's names of PEP node options to the XEP-0060 form field names, where the two differ. */
    private static final Map<String, String> NODE_OPTIONS = Map.of(
            "include_payload", "deliver_payloads", "payload_type", "type", "notify_items", "deliver_notifications");

    private final ImportSink sink;

    ProsodyRecords(ImportSink sink) {
        this.sink = sink;
    }

    void account(BareJid account, LuaOrErlangValue data) throws ConsoleException {
        if (data.get("disabled").flagOr(false)) {
            throw new IllegalArgumentException("the account is disabled in Prosody");
        }
        List<ScramKey> keys = new ArrayList<>();
        if (data.get("stored_key").isScalar()) {
            HexFormat hex = HexFormat.of();
            sink.attempt(
                    () -> "the password of " + account,
                    () -> keys.add(ScramCredentials.of(
                            data.get("salt").bytes(),
                            data.get("iteration_count").number(),
                            hex.parseHex(data.get("stored_key").text()),
                            hex.parseHex(data.get("server_key").text()))));
        }
        sink.account(
                account, data.get("password").isScalar() ? data.get("password").text() : null, keys);
    }

    void roster(BareJid account, LuaOrErlangValue roster) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : roster.fields().entrySet()) {
            LuaOrErlangValue item = each.getValue();
            if (!each.getKey().equals(LuaReader.METADATA) && !each.getKey().equals("pending")) {
                sink.attempt(
                        () -> "the contact " + each.getKey() + " of " + account,
                        () -> sink.contact(
                                account,
                                ImportXmlElements.rosterItem(
                                        each.getKey(),
                                        item.get("name").textOr(""),
                                        item.get("subscription").textOr("none"),
                                        item.get("ask").is("subscribe"),
                                        item.get("groups").fields().keySet())));
            }
        }
        Map<String, LuaOrErlangValue> pending =
                new LinkedHashMap<>(roster.get("pending").fields());
        pending.putAll(roster.get(LuaReader.METADATA).get("pending").fields());
        for (Map.Entry<String, LuaOrErlangValue> request : pending.entrySet()) {
            sink.attempt(
                    () -> "the request of " + request.getKey() + " to " + account,
                    () -> sink.subscriptionRequest(
                            account,
                            request.getValue().isScalar()
                                    ? ImportXmlElements.subscriptionRequest(request.getKey(), "")
                                    : element(request.getValue(), Namespaces.CLIENT)));
        }
    }

    void blockList(BareJid account, LuaOrErlangValue list) throws ConsoleException {
        for (String jid : list.fields().keySet()) {
            if (!jid.equals(LuaReader.METADATA)) {
                sink.attempt(
                        () -> "the blocked address " + jid + " of " + account,
                        () -> sink.blocked(account, Jid.of(jid)));
            }
        }
    }

    void vCard(BareJid account, LuaOrErlangValue vCard) throws ConsoleException {
        sink.vCard(account, element(vCard, "vcard-temp"));
    }

    void privateXml(BareJid account, LuaOrErlangValue elements) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : elements.fields().entrySet()) {
            sink.attempt(
                    () -> "the private XML " + each.getKey() + " of " + account,
                    () -> sink.privateXml(account, element(each.getValue(), "")));
        }
    }

    void pepNodes(BareJid account, LuaOrErlangValue nodes) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : nodes.fields().entrySet()) {
            LuaOrErlangValue node = each.getValue();
            Map<String, List<String>> options = new HashMap<>();
            node.get("config")
                    .fields()
                    .forEach((name, value) ->
                            options.put("pubsub#" + NODE_OPTIONS.getOrDefault(name, name), List.of(value.textOr(""))));
            Map<String, String> affiliations = new HashMap<>();
            node.get("affiliations").fields().forEach((jid, value) -> affiliations.put(jid, value.textOr("none")));
            List<String> subscribers =
                    List.copyOf(node.get("subscribers").fields().keySet());
            sink.attempt(
                    () -> "the node " + each.getKey() + " of " + account,
                    () -> sink.pepNode(
                            account, new ImportedPepNode(each.getKey(), options, affiliations, subscribers)));
        }
    }

    void pepItem(BareJid account, String node, LuaOrErlangValue item) throws ConsoleException {
        sink.pepItem(account, node, item.get("key").text(), stored(item, ""));
    }

    void archivePreferences(BareJid account, LuaOrErlangValue preferences) throws ConsoleException {
        List<String> always = new ArrayList<>();
        List<String> never = new ArrayList<>();
        preferences.fields().forEach((jid, archived) -> {
            if (!jid.equals(LuaReader.METADATA)) {
                (archived.is("true") ? always : never).add(jid);
            }
        });
        LuaOrErlangValue rule = preferences.get(LuaReader.METADATA);
        String byDefault = rule.is("roster") ? "roster" : rule.is("false") ? "never" : "always";
        sink.archivePreferences(account, ImportXmlElements.archivePreferences(byDefault, always, never));
    }

    void archivedMessage(BareJid account, LuaOrErlangValue item) throws ConsoleException {
        sink.archivedMessage(account, item.get("key").text(), time(item), stored(item, Namespaces.CLIENT));
    }

    void offlineMessage(BareJid account, LuaOrErlangValue item) throws ConsoleException {
        sink.offlineMessage(account, time(item), stored(item, Namespaces.CLIENT));
    }

    void roomMessage(BareJid room, LuaOrErlangValue item) throws ConsoleException {
        Element message = stored(item, Namespaces.CLIENT);
        if (!message.name().equals("message")) {
            throw new IllegalArgumentException("only messages are imported from the archive of a room");
        }
        Element occupant = message.child("x", MUC_USER);
        Element details = occupant == null ? null : occupant.child("item", MUC_USER);
        String sender = details == null ? null : details.attribute("jid");
        sink.roomMessage(
                room,
                item.get("key").text(),
                time(item),
                nickname(ImportXmlElements.required(message, "from")),
                sender == null ? null : Jid.parse(sender),
                message);
    }

    /**
     * Converts a persistent room. Prosody omits the settings that were never changed, so the defaults of Prosody 0.12
     * are used for them.
     */
    void room(BareJid address, LuaOrErlangValue room) throws ConsoleException {
        LuaOrErlangValue data = room.get("_data");
        // Prosody replaces a destroyed room with a persistent tombstone, which reserves the address for some time.
        if (data.get("destroyed").flagOr(false)) {
            throw new IllegalArgumentException("the room was destroyed");
        }
        if (!data.get("persistent").flagOr(false)) {
            throw new IllegalArgumentException("the room is temporary");
        }
        boolean membersOnly = data.get("members_only").flagOr(false);
        RoomConfig config = new RoomConfig(
                data.get("name").textOr(""),
                data.get("description").textOr(""),
                data.get("language").textOr(""),
                true,
                !data.get("hidden").flagOr(false),
                membersOnly,
                data.get("moderated").flagOr(false),
                data.get("whois").is("anyone"),
                !membersOnly || data.get("allow_member_invites").flagOr(false),
                data.get("changesubject").flagOr(false),
                data.get("password").textOr(""),
                0,
                Math.min(Integer.parseInt(data.get("history_length").textOr("20")), RoomConfig.MAX_HISTORY_MESSAGES));
        LuaOrErlangValue broadcast = data.get("presence_broadcast");
        List<String> roles = RoomPrivacySettings.ROLES.stream()
                .filter(role ->
                        broadcast.fields().isEmpty() || broadcast.get(role).flagOr(false))
                .toList();
        Map<String, String> affiliations = new LinkedHashMap<>();
        for (LuaOrErlangValue table : List.of(room, room.get("_affiliations"))) {
            table.fields().forEach((jid, affiliation) -> {
                if (!jid.equals("_jid") && !jid.equals("jid") && affiliation.isScalar()) {
                    affiliations.put(jid, affiliation.text());
                }
            });
        }
        Map<String, String> nicknames = new HashMap<>();
        room.get("_affiliation_data").fields().forEach((jid, details) -> {
            if (details.get("reserved_nickname").isScalar()) {
                nicknames.put(jid, details.get("reserved_nickname").text());
            }
        });
        sink.room(new ImportedRoom(
                address,
                config,
                new RoomPrivacySettings(privateMessages(address, data), roles, List.of()),
                data.get("archiving").flagOr(true),
                affiliations,
                nicknames,
                data.get("subject").textOr(""),
                nickname(data.get("subject_from").textOr("")),
                null));
    }

    /** Returns who may send private messages. A restriction without an equivalent becomes a stricter one. */
    private String privateMessages(BareJid room, LuaOrErlangValue data) {
        String senders = data.get("allow_pm").textOr("visitor");
        String allowed = switch (senders) {
            case "visitor", "everyone" -> "anyone";
            case "participant", "participants" -> "participants";
            case "moderator", "moderators" -> "moderators";
            case "none" -> "none";
            default -> {
                sink.skipped(
                        "allow_pm = " + senders + " of " + room, "it has no equivalent, so nobody may write privately");
                yield "none";
            }
        };
        if (!allowed.equals("anyone") && data.get("allow_modpm").flagOr(false)) {
            sink.skipped("allow_modpm of " + room, "private messages to moderators are restricted like all others");
        }
        return allowed;
    }

    private static String nickname(String occupant) {
        int slash = occupant.indexOf('/');
        return slash < 0 ? "" : occupant.substring(slash + 1);
    }

    private static Instant time(LuaOrErlangValue item) {
        LuaOrErlangValue seconds = item.get("when");
        return seconds.isScalar()
                ? Instant.ofEpochMilli(Math.round(Double.parseDouble(seconds.text()) * 1000))
                : Instant.parse(item.get("attr").get("stamp").text());
    }

    /**
     * Returns the XML element of an item in a Prosody archive, without the timestamp attributes that Prosody added when
     * it stored the item.
     */
    private static Element stored(LuaOrErlangValue item, String namespace) {
        Element element = element(item, namespace);
        List<Attribute> attributes = element.attributes().stream()
                .filter(each -> !each.name().equals("stamp") && !each.name().equals("stamp_legacy"))
                .toList();
        return new Element(element.namespace(), element.name(), attributes, element.content());
    }

    private static Element element(LuaOrErlangValue stanza, String inherited) {
        String namespace = stanza.get("attr").get("xmlns").textOr(inherited);
        List<Attribute> attributes = new ArrayList<>();
        stanza.get("attr").fields().forEach((name, value) -> {
            int separator = Math.max(name.indexOf(NAMESPACE_SEPARATOR), name.indexOf('|'));
            Attribute attribute = separator < 0
                    ? ImportXmlElements.attribute(name, value.text())
                    : new Attribute(name.substring(0, separator), name.substring(separator + 1), value.text());
            if (attribute != null) {
                attributes.add(attribute);
            }
        });
        // Sort the attributes, because Lua tables have no order and a repeated import must produce the same bytes.
        attributes.sort(Comparator.comparing(Attribute::name));
        List<ElementContent> content = new ArrayList<>();
        for (LuaOrErlangValue child : stanza.items()) {
            content.add(child.isScalar() ? new Text(child.text()) : element(child, namespace));
        }
        return new Element(namespace, stanza.get("name").text(), attributes, content);
    }
}
