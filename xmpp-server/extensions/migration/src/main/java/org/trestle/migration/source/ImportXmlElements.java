package org.trestle.migration.source;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Builds and reads the elements that several formats need. */
public final class ImportXmlElements {
    public static final String ROSTER = "jabber:iq:roster";
    public static final String MAM = "urn:xmpp:mam:2";
    public static final String DELAY = "urn:xmpp:delay";
    public static final String UNSUPPORTED_PRIVACY_RULE =
            "of privacy lists, only the addresses that the default list blocks completely are imported";

    public static final String UNSUPPORTED_DATA = "this kind of data is not imported";

    /** ejabberd records the ban of an account in that account's private XML. */
    public static final String EJABBERD_BAN = "jabber:ejabberd:banned";

    private static final String XML_NAMESPACE = "http://www.w3.org/XML/1998/namespace";

    private ImportXmlElements() {}

    /** Returns whether an element of private XML is a ban of ejabberd. Lifting a ban may leave an empty element. */
    public static boolean isBan(Element element) {
        return element.namespace().equals(EJABBERD_BAN) && !element.children().isEmpty();
    }

    public static String required(Element element, String attribute) {
        String value = element.attribute(attribute);
        if (value == null) {
            throw new IllegalArgumentException("<" + element.name() + "> lacks the attribute " + attribute);
        }
        return value;
    }

    public static Element required(Element element, String name, String namespace) {
        Element child = element.child(name, namespace);
        if (child == null) {
            throw new IllegalArgumentException("<" + element.name() + "> lacks the element <" + name + ">");
        }
        return child;
    }

    /** Returns the time in the element's delay stamp (XEP-0203), or null if it has none. */
    public static @Nullable Instant delay(Element element) {
        Element delay = element.child("delay", DELAY);
        return delay == null
                ? null
                : OffsetDateTime.parse(required(delay, "stamp")).toInstant();
    }

    /**
     * Converts an attribute that a parser without namespace support has read. Returns null for a namespace declaration
     * or an unknown prefix.
     */
    public static @Nullable Attribute attribute(String name, String value) {
        if (name.startsWith("xml:")) {
            return new Attribute(XML_NAMESPACE, name.substring("xml:".length()), value);
        }
        return name.equals("xmlns") || name.contains(":") ? null : new Attribute(name, value);
    }

    public static Element rosterItem(
            String jid,
            String name,
            @Nullable String subscription,
            boolean pendingOut,
            boolean approved,
            Collection<String> groups) {
        Element.Builder item = Element.of("item", ROSTER)
                .attribute("jid", jid)
                .attribute("name", name.isEmpty() ? null : name)
                .attribute("subscription", subscription)
                .attribute("ask", pendingOut ? "subscribe" : null)
                .attribute("approved", approved ? "true" : null);
        groups.forEach(group -> item.child("group", group));
        return item.build();
    }

    public static Element subscriptionRequest(String from, String status) {
        Element.Builder presence = Element.of("presence", Namespaces.CLIENT)
                .attribute("from", from)
                .attribute("type", "subscribe");
        return (status.isEmpty() ? presence : presence.child("status", status)).build();
    }

    public static Element archivePreferences(String byDefault, List<String> always, List<String> never) {
        return Element.of("prefs", MAM)
                .attribute("default", byDefault)
                .child(jids("always", always))
                .child(jids("never", never))
                .build();
    }

    private static Element jids(String name, List<String> jids) {
        Element.Builder list = Element.of(name, MAM);
        jids.forEach(jid -> list.child("jid", jid));
        return list.build();
    }
}
