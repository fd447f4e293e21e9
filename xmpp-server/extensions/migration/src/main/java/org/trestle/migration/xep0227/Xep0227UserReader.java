package org.trestle.migration.xep0227;

import java.io.IOException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.TrackedElement;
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

    /** A profile has at most 16 MiB by default, and its XML is larger than its stored form. */
    private static final int MAX_NODES_CHARS = 32 << 20;

    private static final int NODE_PART_OVERHEAD_CHARS = 512;

    private interface RecordHandler {
        void accept(TrackedElement element) throws ConsoleException;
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
                // Xep0227AccountReader has read these in the first pass.
                case Xep0227Source.SCRAM + " scram-credentials",
                        Xep0227Source.EXTENSION + " alternate-credentials",
                        Xep0227Source.EXTENSION + " administrator" -> {}
                case ImportXmlElements.ROSTER + " query" -> {
                    if (tag.attribute(Xep0227Source.OWN_ROSTER, Xep0227Source.EXTENSION) == null) {
                        children(this::contact);
                    } else {
                        sink.leftOut(Xep0227Source.KIND, "contacts that groups add");
                    }
                }
                case Xep0227Source.EXTENSION + " " + Xep0227Source.OWN_ROSTER -> children(this::contact);
                // Both namespaces are accepted, because Prosody writes subscription requests without the jabber:client
                // namespace.
                case Namespaces.CLIENT + " presence", Xep0227Source.NAMESPACE + " presence" ->
                    record(presence -> sink.subscriptionRequest(account, presence.whole()));
                case "vcard-temp vCard" -> record(vCard -> sink.vCard(account, vCard.whole()));
                case "jabber:iq:private query" -> children(element -> sink.privateXml(account, element.whole()));
                case PRIVACY + " query" -> record(this::privacyLists);
                case Xep0227Source.NAMESPACE + " offline-messages" -> children(this::offlineMessage);
                case Xep0227Source.ARCHIVE + " archive" -> children(this::archivedMessage);
                case ImportXmlElements.MAM + " prefs" ->
                    record(preferences -> sink.archivePreferences(account, preferences.whole()));
                case PUBSUB_OWNER + " pubsub" -> nodes();
                case PUBSUB + " pubsub" -> items();
                default ->
                    sink.skipped(
                            "<" + tag.name() + " xmlns='" + tag.namespace() + "'> of " + account,
                            ImportXmlElements.UNSUPPORTED_DATA);
            }
        }
    }

    private void record(RecordHandler handler) throws IOException, ConsoleException {
        Element element = file.element();
        TrackedElement tracked = new TrackedElement(element);
        sink.consume(
                Xep0227Source.KIND,
                () -> "<" + element.name() + "> of " + account + " (" + file.position() + ")",
                tracked,
                () -> handler.accept(tracked));
    }

    /** Reads each child of the current element as a record of its own. */
    private void children(RecordHandler handler) throws IOException, ConsoleException {
        TrackedElement tag = new TrackedElement(file.tag());
        sink.consume(Xep0227Source.KIND, file::position, tag, () -> {
            tag.attribute("node");
            tag.leaveOut("ver", "version");
        });
        for (int parent = file.depth(); file.nextChild(parent); ) {
            record(handler);
        }
    }

    private void contact(TrackedElement item) throws ConsoleException {
        if (!item.is("item", ImportXmlElements.ROSTER)) {
            throw new IllegalArgumentException("a roster consists of items");
        }
        sink.contact(
                account,
                ImportXmlElements.rosterItem(
                        item.required("jid"),
                        item.attributeOr("name", ""),
                        item.attributeOr("subscription", "none"),
                        item.attributeOr("ask", "").equals("subscribe"),
                        item.attribute("approved") != null && item.flag("approved"),
                        item.children("group", ImportXmlElements.ROSTER).stream()
                                .map(TrackedElement::text)
                                .toList()));
    }

    private void offlineMessage(TrackedElement stored) throws ConsoleException {
        Element message = stored.whole();
        sink.offlineMessage(
                account, Objects.requireNonNullElse(ImportXmlElements.delay(message), Instant.EPOCH), message);
    }

    private void archivedMessage(TrackedElement result) throws ConsoleException {
        result.leaveOut("queryid");
        TrackedElement forwarded = result.requiredChild("forwarded", "urn:xmpp:forward:0");
        TrackedElement delay = forwarded.requiredChild("delay", ImportXmlElements.DELAY);
        delay.leaveOut("from");
        sink.archivedMessage(
                account,
                result.required("id"),
                OffsetDateTime.parse(delay.required("stamp")).toInstant(),
                forwarded.requiredChild("message", Namespaces.CLIENT).whole());
    }

    /**
     * Imports the block list, which consists of the items in the default privacy list that deny all communication with
     * a JID (XEP-0191 5).
     */
    private void privacyLists(TrackedElement query) throws ConsoleException {
        TrackedElement chosen = query.child("default", PRIVACY);
        String defaultList = chosen == null ? null : chosen.attribute("name");
        query.children("active", PRIVACY).forEach(active -> active.leaveOut("name"));
        for (TrackedElement list : query.children("list", PRIVACY)) {
            boolean isDefault = list.required("name").equals(defaultList);
            for (TrackedElement item : list.children()) {
                Element rule = item.whole();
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

    /** Reads the parts of the nodes one by one, because those of an account at its limits exceed the size of a record. */
    private void nodes() throws IOException, ConsoleException {
        Map<String, ImportedPepNode> nodes = new LinkedHashMap<>();
        long chars = 0;
        for (int owner = file.depth(); file.nextChild(owner); ) {
            record(part -> readNodePart(
                    part,
                    nodes.computeIfAbsent(
                            part.required("node"),
                            name -> new ImportedPepNode(name, new HashMap<>(), new HashMap<>(), new ArrayList<>()))));
            chars += NODE_PART_OVERHEAD_CHARS + file.elementChars();
            if (chars > MAX_NODES_CHARS) {
                throw file.damaged("the PEP nodes of one user are larger than " + (MAX_NODES_CHARS >> 20) + " MiB");
            }
        }
        for (ImportedPepNode node : nodes.values()) {
            sink.attempt(() -> "the node " + node.name() + " of " + account, () -> sink.pepNode(account, node));
        }
    }

    private void readNodePart(TrackedElement part, ImportedPepNode node) {
        for (TrackedElement form : part.children("x", DataForm.NAMESPACE)) {
            for (Element field : form.whole().children()) {
                String name = field.attribute("var");
                if (name != null) {
                    node.options()
                            .put(
                                    name,
                                    field.children().stream()
                                            .filter(child -> child.name().equals("value"))
                                            .map(Element::text)
                                            .toList());
                }
            }
        }
        for (TrackedElement entry : part.children("affiliation", PUBSUB_OWNER)) {
            node.affiliations().put(entry.attributeOr("jid", ""), entry.attributeOr("affiliation", ""));
        }
        for (TrackedElement entry : part.children("subscription", PUBSUB_OWNER)) {
            entry.leaveOut("subid");
            String jid = entry.attributeOr("jid", "");
            // Prosody names the attribute "subscribed".
            if (entry.attributeOr("subscription", entry.attributeOr("subscribed", ""))
                    .equals("subscribed")) {
                node.subscribers().add(jid);
            } else {
                sink.skipped(
                        "the subscription of " + jid + " to " + node.name() + " of " + account, "it is not active");
            }
        }
    }

    private void items() throws IOException, ConsoleException {
        for (int pubsub = file.depth(); file.nextChild(pubsub); ) {
            Element items = file.tag();
            if (!items.is("items", PUBSUB)) {
                sink.skippedField(Xep0227Source.KIND, "<" + items.name() + "> of <pubsub>", file::position);
                continue;
            }
            children(item -> {
                item.leaveOut("publisher");
                if (item.children().isEmpty()) {
                    throw new IllegalArgumentException("the item has no payload");
                }
                if (item.children().size() > 1) {
                    throw new IllegalArgumentException("the item has more than one payload");
                }
                sink.pepItem(
                        account,
                        ImportXmlElements.required(items, "node"),
                        item.required("id"),
                        item.children().get(0).whole());
            });
        }
    }
}
