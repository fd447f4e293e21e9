package org.trestle.migration.prosody;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.migration.source.ScramCredentials;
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

    void account(BareJid jid, LuaOrErlangValue data) throws ConsoleException {
        ImportedAccount account = new ImportedAccount(jid);
        data.leaveOut("created", "updated", "disabled_meta");
        if (LuaReader.isTrue(data.get("disabled"))) {
            account.disable();
        }
        sink.attempt(
                () -> "the password of " + jid,
                () -> account.setPassword(data.get("password").textOr("")));
        if (data.get("stored_key").isScalar()) {
            byte[] salt = data.get("salt").isScalar() ? data.get("salt").bytes() : new byte[0];
            String iterations = data.get("iteration_count").textOr("0");
            String storedKey = data.get("stored_key").text();
            String serverKey = data.get("server_key").textOr("");
            HexFormat hex = HexFormat.of();
            sink.attempt(
                    () -> "the password of " + jid,
                    () -> account.addKey(ScramCredentials.of(
                            salt, Long.parseLong(iterations), hex.parseHex(storedKey), hex.parseHex(serverKey))));
        }
        if (data.hasUnreadExcept(Set.of())) {
            account.markUnknownSettings();
        }
        sink.account(account);
    }

    void roster(BareJid account, LuaOrErlangValue roster) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : roster.entries().entrySet()) {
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
                                        item.get("approved").flagOr(false),
                                        item.get("groups").keys())));
            }
        }
        Map<String, LuaOrErlangValue> pending =
                new LinkedHashMap<>(roster.get("pending").entries());
        LuaOrErlangValue metadata = roster.entries().getOrDefault(LuaReader.METADATA, LuaOrErlangValue.empty());
        metadata.leaveOut("version");
        pending.putAll(metadata.get("pending").entries());
        for (Map.Entry<String, LuaOrErlangValue> request : pending.entrySet()) {
            sink.attempt(
                    () -> "the request of " + request.getKey() + " to " + account,
                    () -> sink.subscriptionRequest(
                            account,
                            request.getValue().is("true")
                                    ? ImportXmlElements.subscriptionRequest(request.getKey(), "")
                                    : element(request.getValue(), Namespaces.CLIENT)));
        }
    }

    void blockList(BareJid account, LuaOrErlangValue list) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : list.entries().entrySet()) {
            String jid = each.getKey();
            if (jid.equals(LuaReader.METADATA)) {
                each.getValue().leaveOut("created", "modified", "migrated");
            } else if (LuaReader.isTrue(each.getValue())) {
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
        for (Map.Entry<String, LuaOrErlangValue> each : elements.entries().entrySet()) {
            sink.attempt(
                    () -> "the private XML " + each.getKey() + " of " + account,
                    () -> sink.privateXml(account, element(each.getValue(), "")));
        }
    }

    void pepNodes(BareJid account, LuaOrErlangValue nodes) throws ConsoleException {
        for (Map.Entry<String, LuaOrErlangValue> each : nodes.entries().entrySet()) {
            LuaOrErlangValue node = each.getValue();
            Map<String, List<String>> options = new HashMap<>();
            // Prosody 0.11 stored only "true" for a node with the default configuration.
            node.is("true");
            node.get("name").is(each.getKey());
            node.get("config")
                    .entries()
                    .forEach((name, value) -> options.put(
                            "pubsub#" + NODE_OPTIONS.getOrDefault(name, name),
                            value.isScalar()
                                    ? List.of(value.text())
                                    : value.items().stream()
                                            .map(LuaOrErlangValue::text)
                                            .toList()));
            // Prosody omits its default, whereas the import of a vCard may already have created the node as public.
            if (PubSubConfig.ofPepNode(each.getKey())
                    .text(PubSubOption.ACCESS_MODEL)
                    .equals("presence")) {
                options.putIfAbsent(PubSubOption.ACCESS_MODEL.field(), List.of("presence"));
            }
            Map<String, String> affiliations = new HashMap<>();
            node.get("affiliations").entries().forEach((jid, value) -> affiliations.put(jid, value.textOr("")));
            Map<String, LuaOrErlangValue> subscriptions =
                    node.get("subscribers").entries();
            subscriptions.values().forEach(subscription -> subscription.is("true"));
            List<String> subscribers = List.copyOf(subscriptions.keySet());
            sink.attempt(
                    () -> "the node " + each.getKey() + " of " + account,
                    () -> sink.pepNode(
                            account, new ImportedPepNode(each.getKey(), options, affiliations, subscribers)));
        }
    }

    void pepItem(BareJid account, String node, LuaOrErlangValue item) throws ConsoleException {
        item.leaveOut("when");
        sink.pepItem(account, node, item.get("key").text(), stored(item, ""));
    }

    void archivePreferences(BareJid account, LuaOrErlangValue preferences) throws ConsoleException {
        List<String> always = new ArrayList<>();
        List<String> never = new ArrayList<>();
        preferences.entries().forEach((jid, archived) -> {
            if (!jid.equals(LuaReader.METADATA)) {
                (archived.flagOr(false) ? always : never).add(jid);
            }
        });
        LuaOrErlangValue rule = preferences.get(LuaReader.METADATA);
        String byDefault = rule.is("true") ? "always" : rule.is("false") ? "never" : rule.textOr("always");
        sink.archivePreferences(account, ImportXmlElements.archivePreferences(byDefault, always, never));
    }

    void archivedMessage(BareJid account, LuaOrErlangValue item) throws ConsoleException {
        sink.archivedMessage(account, item.get("key").text(), time(item), stored(item, Namespaces.CLIENT));
    }

    void offlineMessage(BareJid account, LuaOrErlangValue item) throws ConsoleException {
        item.leaveOut("key");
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
                new ImportedRoomMessage(
                        item.get("key").text(),
                        time(item),
                        nickname(ImportXmlElements.required(message, "from")),
                        sender == null ? null : Jid.parse(sender),
                        false,
                        message));
    }

    static String nickname(String occupant) {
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
        item.leaveOut("with");
        Element element = element(item, namespace);
        List<Attribute> attributes = element.attributes().stream()
                .filter(each -> !each.name().equals("stamp") && !each.name().equals("stamp_legacy"))
                .toList();
        return new Element(element.namespace(), element.name(), attributes, element.content());
    }

    private static Element element(LuaOrErlangValue stanza, String inherited) {
        String namespace = stanza.get("attr").get("xmlns").textOr(inherited);
        List<Attribute> attributes = new ArrayList<>();
        stanza.get("attr").entries().forEach((name, value) -> {
            int separator = Math.max(name.indexOf(NAMESPACE_SEPARATOR), name.indexOf('|'));
            Attribute attribute = separator < 0
                    ? ImportXmlElements.attribute(name, value.text())
                    : new Attribute(name.substring(0, separator), name.substring(separator + 1), value.text());
            if (attribute != null) {
                attributes.add(attribute);
            } else if (!name.startsWith("xmlns")) {
                throw new IllegalArgumentException("the attribute " + name + " has an undeclared prefix");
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
