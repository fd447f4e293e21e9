package org.trestle.migration.ejabberd;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.Text;
import org.trestle.runtime.shell.ConsoleException;

/** Converts the Erlang terms that occur in both of ejabberd's databases. */
final class EjabberdTerms {
    private static final String XML_NAMESPACE = "http://www.w3.org/XML/1998/namespace";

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

    /**
     * Converts an Erlang tuple {@code {xmlel, Name, Attributes, Children}} to an XML element. {@code inherited} is the
     * namespace to use if the element declares none.
     */
    static Element element(LuaOrErlangValue term, String inherited) {
        return element(term, Map.of("", inherited, "xml", XML_NAMESPACE));
    }

    /** @param outer the namespaces in scope by prefix, with an empty prefix for the default namespace */
    private static Element element(LuaOrErlangValue term, Map<String, String> outer) {
        if (!term.get(0).is("xmlel")) {
            throw new IllegalArgumentException("the XML is stored in an unknown form");
        }
        Map<String, String> namespaces = new HashMap<>(outer);
        Map<String, String> values = new LinkedHashMap<>();
        for (LuaOrErlangValue attribute : term.get(2).items()) {
            String name = attribute.get(0).text();
            if (name.equals("xmlns") || name.startsWith("xmlns:")) {
                namespaces.put(
                        name.equals("xmlns") ? "" : localName(name),
                        attribute.get(1).text());
            } else {
                values.put(name, attribute.get(1).text());
            }
        }
        List<Attribute> attributes = new ArrayList<>();
        values.forEach((name, value) -> attributes.add(
                new Attribute(name.contains(":") ? namespace(name, namespaces) : "", localName(name), value)));
        List<ElementContent> content = new ArrayList<>();
        for (LuaOrErlangValue child : term.get(3).items()) {
            content.add(child.get(0).is("xmlcdata") ? new Text(child.get(1).text()) : element(child, namespaces));
        }
        String name = term.get(1).text();
        return new Element(namespace(name, namespaces), localName(name), attributes, content);
    }

    private static String localName(String name) {
        return name.substring(name.indexOf(':') + 1);
    }

    private static String namespace(String name, Map<String, String> namespaces) {
        String namespace = namespaces.get(name.substring(0, Math.max(0, name.indexOf(':'))));
        if (namespace == null) {
            throw new IllegalArgumentException("the XML name " + name + " has an undeclared prefix");
        }
        return namespace;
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
                && item.attribute("approved") == null
                && item.children().isEmpty();
        if (!onlyRequest) {
            sink.contact(account, item);
        }
        if (pendingIn) {
            sink.subscriptionRequest(
                    account, ImportXmlElements.subscriptionRequest(ImportXmlElements.required(item, "jid"), request));
        }
    }
}
