package org.trestle.operations.migration.xep0227;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.ImportedPepNode;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the data of one user, except for the credentials (XEP-0227 4.3 to 4.11). */
final class Xep0227UserReader {
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String PUBSUB_OWNER = PUBSUB + "#owner";
    private static final String PRIVACY = "jabber:iq:privacy";

    private interface RecordHandler {
        void accept(Element element) throws ConsoleException;
    }

    private final XmlFile file;
    private final BareJid account;
    private final ImportSink sink;

    Xep0227UserReader(XmlFile file, BareJid account, ImportSink sink) {
        this.file = file;
        this.account = account;
        this.sink = sink;
    }

    static boolean isPep(Element tag) {
        return tag.is("pubsub", PUBSUB) || tag.is("pubsub", PUBSUB_OWNER);
    }

    static boolean isConvertedToPep(Element tag) {
        return tag.is("vCard", "vcard-temp") || tag.is("query", "jabber:iq:private");
    }

    /** Reads those children of the user's element whose start tags are selected. */
    void read(Predicate<Element> selected) throws IOException, ConsoleException {
        for (int user = file.depth(); file.nextChild(user); ) {
            Element tag = file.tag();
            if (!selected.test(tag)) {
                continue;
            }
            switch (tag.namespace() + " " + tag.name()) {
                case Xep0227Source.SCRAM + " scram-credentials" -> {}
                case ImportXmlElements.ROSTER + " query" -> children(item -> sink.contact(account, item));
                // Both namespaces are accepted, because Prosody writes subscription requests without the jabber:client
                // namespace.
                case Namespaces.CLIENT + " presence", Xep0227Source.NAMESPACE + " presence" ->
                    record(presence -> sink.subscriptionRequest(account, presence));
                case "vcard-temp vCard" -> record(vCard -> sink.vCard(account, vCard));
                case "jabber:iq:private query" -> children(element -> sink.privateXml(account, element));
                case PRIVACY + " query" -> record(this::privacyLists);
                case Xep0227Source.NAMESPACE + " offline-messages" -> children(this::offlineMessage);
                case Xep0227Source.ARCHIVE + " archive" -> children(this::archivedMessage);
                case ImportXmlElements.MAM + " prefs" ->
                    record(preferences -> sink.archivePreferences(account, preferences));
                case PUBSUB_OWNER + " pubsub" -> record(this::nodes);
                case PUBSUB + " pubsub" -> items();
                default ->
                    sink.skipped(
                            "<" + tag.name() + " xmlns='" + tag.namespace() + "'> of " + account,
                            "this kind of data is not imported");
            }
        }
    }

    private void record(RecordHandler handler) throws IOException, ConsoleException {
        Element element = file.element();
        sink.attempt(
                () -> "<" + element.name() + "> of " + account + " (" + file.position() + ")",
                () -> handler.accept(element));
    }

    private void children(RecordHandler handler) throws IOException, ConsoleException {
        for (int parent = file.depth(); file.nextChild(parent); ) {
            record(handler);
        }
    }

    private void offlineMessage(Element message) throws ConsoleException {
        sink.offlineMessage(
                account, Objects.requireNonNullElse(ImportXmlElements.delay(message), Instant.EPOCH), message);
    }

    private void archivedMessage(Element result) throws ConsoleException {
        Element forwarded = ImportXmlElements.required(result, "forwarded", "urn:xmpp:forward:0");
        Instant time = ImportXmlElements.delay(forwarded);
        if (time == null) {
            throw new IllegalArgumentException("the message has no time");
        }
        sink.archivedMessage(
                account,
                ImportXmlElements.required(result, "id"),
                time,
                ImportXmlElements.required(forwarded, "message", Namespaces.CLIENT));
    }

    /**
     * Imports the block list, which consists of the items in the default privacy list that deny all communication with
     * a JID (XEP-0191 5).
     */
    private void privacyLists(Element query) throws ConsoleException {
        Element chosen = query.child("default", PRIVACY);
        for (Element list : query.children()) {
            boolean isDefault = chosen != null && Objects.equals(chosen.attribute("name"), list.attribute("name"));
            for (Element rule : list.children()) {
                if (isDefault
                        && "jid".equals(rule.attribute("type"))
                        && "deny".equals(rule.attribute("action"))
                        && rule.children().isEmpty()) {
                    sink.attempt(
                            () -> "a blocked address of " + account,
                            () -> sink.blocked(account, Jid.of(ImportXmlElements.required(rule, "value"))));
                } else {
                    sink.skipped("a privacy rule of " + account, ImportXmlElements.UNSUPPORTED_PRIVACY_RULE);
                }
            }
        }
    }

    private void nodes(Element owner) throws ConsoleException {
        Map<String, ImportedPepNode> nodes = new LinkedHashMap<>();
        for (Element part : owner.children()) {
            ImportedPepNode node = nodes.computeIfAbsent(
                    ImportXmlElements.required(part, "node"),
                    name -> new ImportedPepNode(name, new HashMap<>(), new HashMap<>(), new ArrayList<>()));
            for (Element entry : part.children()) {
                DataForm form = entry.is("x", DataForm.NAMESPACE) ? DataForm.read(entry) : null;
                if (form != null) {
                    form.fields().forEach(field -> node.options().put(field.var(), field.values()));
                } else if (entry.name().equals("affiliation")) {
                    node.affiliations()
                            .put(
                                    ImportXmlElements.required(entry, "jid"),
                                    ImportXmlElements.required(entry, "affiliation"));
                } else if ("subscribed".equals(entry.attribute("subscription"))
                        || "subscribed".equals(entry.attribute("subscribed"))) {
                    // The condition above accepts two attribute names, because Prosody names the attribute "subscribed"
                    // instead of "subscription".
                    node.subscribers().add(ImportXmlElements.required(entry, "jid"));
                }
            }
        }
        for (ImportedPepNode node : nodes.values()) {
            sink.attempt(() -> "the node " + node.name() + " of " + account, () -> sink.pepNode(account, node));
        }
    }

    private void items() throws IOException, ConsoleException {
        for (int pubsub = file.depth(); file.nextChild(pubsub); ) {
            Element items = file.tag();
            children(item -> {
                Element payload = item.firstChild();
                if (payload == null) {
                    throw new IllegalArgumentException("the item has no payload");
                }
                sink.pepItem(
                        account,
                        ImportXmlElements.required(items, "node"),
                        ImportXmlElements.required(item, "id"),
                        payload);
            });
        }
    }
}
