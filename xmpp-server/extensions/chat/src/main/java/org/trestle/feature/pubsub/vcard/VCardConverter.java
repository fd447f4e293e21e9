package org.trestle.feature.pubsub.vcard;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/** Converts the commonly used properties between vcard-temp and vCard4, as mapped in XEP-0292 9. Photos are not converted. */
final class VCardConverter {
    static final String TEMP = "vcard-temp";
    static final String V4 = "urn:ietf:params:xml:ns:vcard-4.0";

    /**
     * Maps the name of a vcard-temp element to the name of the corresponding vCard4 element. {@code valueType} is the
     * vCard4 type of the value, such as {@code text}.
     */
    private record Mapping(String temp, String v4, String valueType) {
        Mapping(String temp, String v4) {
            this(temp, v4, "text");
        }
    }

    private static final String XMPP_SCHEME = "xmpp:";
    private static final String TEL_SCHEME = "tel:";

    private static final List<Mapping> SIMPLE = List.of(
            new Mapping("FN", "fn"),
            new Mapping("NICKNAME", "nickname"),
            new Mapping("BDAY", "bday", "date"),
            new Mapping("URL", "url", "uri"),
            new Mapping("TITLE", "title"),
            new Mapping("ROLE", "role"),
            new Mapping("TZ", "tz"),
            new Mapping("DESC", "note"));

    private static final List<Mapping> NAME_PARTS = List.of(
            new Mapping("FAMILY", "surname"),
            new Mapping("GIVEN", "given"),
            new Mapping("MIDDLE", "additional"),
            new Mapping("PREFIX", "prefix"),
            new Mapping("SUFFIX", "suffix"));

    private static final List<Mapping> ADDRESS_PARTS = List.of(
            new Mapping("POBOX", "pobox"),
            new Mapping("EXTADD", "ext"),
            new Mapping("STREET", "street"),
            new Mapping("LOCALITY", "locality"),
            new Mapping("REGION", "region"),
            new Mapping("PCODE", "code"),
            new Mapping("CTRY", "country"));

    private static final List<String> TYPES = List.of("HOME", "WORK", "VOICE", "FAX", "PAGER", "CELL", "VIDEO");

    private VCardConverter() {}

    static Element toVCard4(Element temp) {
        Element.Builder card = Element.of("vcard", V4);
        for (Element property : temp.children()) {
            if (property.namespace().equals(TEMP)) {
                card.child(propertyToVCard4(property));
            }
        }
        return card.build();
    }

    private static @Nullable Element propertyToVCard4(Element property) {
        return switch (property.name()) {
            case "N" -> partsToVCard4(Element.of("n", V4), property, NAME_PARTS);
            case "ADR" -> partsToVCard4(typed("adr", property), property, ADDRESS_PARTS);
            case "EMAIL" -> valued(typed("email", property), "text", "", text(property, "USERID"));
            case "TEL" -> valued(typed("tel", property), "text", "", text(property, "NUMBER"));
            case "JABBERID" -> valued(Element.of("impp", V4), "uri", XMPP_SCHEME, property.text());
            case "NOTE" -> valued(Element.of("note", V4), "text", "", property.text());
            case "ORG" -> {
                Element.Builder organization = Element.of("org", V4).child("text", text(property, "ORGNAME"));
                String unit = text(property, "ORGUNIT");
                yield unit.isEmpty() && text(property, "ORGNAME").isEmpty()
                        ? null
                        : (unit.isEmpty() ? organization : organization.child("text", unit)).build();
            }
            default ->
                SIMPLE.stream()
                        .filter(each -> each.temp.equals(property.name()))
                        .findFirst()
                        .map(each -> valued(Element.of(each.v4, V4), each.valueType, "", property.text()))
                        .orElse(null);
        };
    }

    private static @Nullable Element valued(Element.Builder property, String valueType, String scheme, String value) {
        return value.isBlank()
                ? null
                : property.child(valueType, scheme + value.strip()).build();
    }

    private static Element.Builder typed(String name, Element temp) {
        Element.Builder type = Element.of("type", V4);
        TYPES.stream()
                .filter(each -> temp.child(each, TEMP) != null)
                .forEach(each -> type.child("text", each.toLowerCase(Locale.ROOT)));
        Element types = type.build();
        return Element.of(name, V4)
                .child(
                        types.content().isEmpty()
                                ? null
                                : Element.of("parameters", V4).child(types).build());
    }

    private static @Nullable Element partsToVCard4(Element.Builder property, Element temp, List<Mapping> parts) {
        List<Mapping> present =
                parts.stream().filter(part -> !text(temp, part.temp).isEmpty()).toList();
        present.forEach(part -> property.child(part.v4, text(temp, part.temp)));
        return present.isEmpty() ? null : property.build();
    }

    static Element toTemp(Element vcard4) {
        Element.Builder card = Element.of("vCard", TEMP);
        for (Element property : vcard4.children()) {
            if (property.namespace().equals(V4)) {
                card.child(propertyToTemp(property));
            }
        }
        return card.build();
    }

    private static @Nullable Element propertyToTemp(Element property) {
        List<String> values = property.children().stream()
                .filter(child -> !child.name().equals("parameters"))
                .map(child -> child.text().strip())
                .toList();
        if (values.isEmpty()) {
            return null;
        }
        String value = values.get(0);
        return switch (property.name()) {
            case "n" -> partsToTemp(Element.of("N", TEMP), property, NAME_PARTS);
            case "adr" -> partsToTemp(flagged("ADR", property), property, ADDRESS_PARTS);
            case "email" ->
                flagged("EMAIL", property)
                        .child("INTERNET")
                        .child("USERID", value)
                        .build();
            case "tel" ->
                flagged("TEL", property)
                        .child("NUMBER", value.startsWith(TEL_SCHEME) ? value.substring(TEL_SCHEME.length()) : value)
                        .build();
            case "impp" ->
                value.startsWith(XMPP_SCHEME)
                        ? Element.of("JABBERID", TEMP)
                                .text(value.substring(XMPP_SCHEME.length()))
                                .build()
                        : null;
            case "org" -> {
                Element.Builder organization = Element.of("ORG", TEMP).child("ORGNAME", value);
                values.stream().skip(1).forEach(unit -> organization.child("ORGUNIT", unit));
                yield organization.build();
            }
            default ->
                SIMPLE.stream()
                        .filter(each -> each.v4.equals(property.name()))
                        .findFirst()
                        .map(each -> Element.of(each.temp, TEMP).text(value).build())
                        .orElse(null);
        };
    }

    private static Element.Builder flagged(String name, Element v4) {
        Element.Builder property = Element.of(name, TEMP);
        Element parameters = v4.child("parameters", V4);
        Element type = parameters == null ? null : parameters.child("type", V4);
        for (String flag : TYPES) {
            if (type != null
                    && type.children().stream()
                            .anyMatch(each -> each.text().strip().equalsIgnoreCase(flag))) {
                property.child(flag);
            }
        }
        return property;
    }

    private static Element partsToTemp(Element.Builder property, Element v4, List<Mapping> parts) {
        parts.stream()
                .filter(part -> !text(v4, part.v4).isEmpty())
                .forEach(part -> property.child(part.temp, text(v4, part.v4)));
        return property.build();
    }

    /** Returns the text of a child in the parent's namespace, or an empty string if there is no such child. */
    static String text(Element parent, String name) {
        Element child = parent.child(name, parent.namespace());
        return child == null ? "" : child.text().strip();
    }
}
