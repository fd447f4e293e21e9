package org.trestle.protocol.xml;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serializes trees and single values. It writes no declaration and no comments, and avoids prefixes where it can.
 *
 * <p>The output is well-formed for every input. A character that XML does not allow becomes U+FFFD, an illegal character in a
 * name becomes an underscore, and an attribute that repeats an earlier one or would act as a namespace declaration is omitted.
 */
public final class XmlWriter {
    private static final String REPLACEMENT = "\uFFFD";

    /** Up to this many attributes are checked for duplicates by comparing all pairs. */
    private static final int MAX_PAIRWISE_ATTRIBUTES = 8;

    private XmlWriter() {}

    /**
     * Serializes an element.
     *
     * @param outer the default namespace of the enclosing element, or empty for a separate document
     */
    public static String text(Element element, String outer) {
        StringBuilder out = new StringBuilder(128);
        write(out, element, outer);
        return out.toString();
    }

    /** Serializes a sequence of elements as UTF-8. */
    public static byte[] bytes(Iterable<Element> elements, String outer) {
        StringBuilder out = new StringBuilder(256);
        for (Element element : elements) {
            write(out, element, outer);
        }
        return out.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Writes an element. An element in the reserved {@code xml} namespace is written with the prefix {@code xml} and
     * without a declaration, so its children keep the outer default namespace.
     */
    private static void write(StringBuilder out, Element element, String outer) {
        boolean ofXml = element.namespace().equals(Namespaces.XML);
        String local = XmlNames.legal(element.name());
        String name = ofXml ? "xml:" + local : local;
        // The xmlns namespace is reserved for declarations, so an element in it is written without a namespace.
        String inner = ofXml ? outer : element.namespace().equals(Namespaces.XMLNS) ? "" : element.namespace();
        out.append('<').append(name);
        if (!inner.equals(outer)) {
            attribute(out, "xmlns", inner);
        }
        writeAttributes(out, element);
        if (element.content().isEmpty()) {
            out.append("/>");
            return;
        }
        out.append('>');
        for (ElementContent node : element.content()) {
            if (node instanceof Element child) {
                write(out, child, inner);
            } else if (node instanceof Text text) {
                escape(out, text.value(), false);
            }
        }
        out.append("</").append(name).append('>');
    }

    /**
     * Writes the attributes. An attribute in the {@code xml} namespace gets the prefix {@code xml}. Other namespaces
     * get the generated prefixes {@code ns1}, {@code ns2} and so on.
     */
    private static void writeAttributes(StringBuilder out, Element element) {
        Map<String, String> prefixes = new LinkedHashMap<>();
        for (Attribute each : legal(element.attributes())) {
            String namespace = each.namespace();
            if (namespace.isEmpty()) {
                attribute(out, each.name(), each.value());
            } else if (namespace.equals(Namespaces.XML)) {
                attribute(out, "xml:" + each.name(), each.value());
            } else {
                String prefix = prefixes.get(namespace);
                if (prefix == null) {
                    prefix = "ns" + (prefixes.size() + 1);
                    prefixes.put(namespace, prefix);
                    attribute(out, "xmlns:" + prefix, namespace);
                }
                attribute(out, prefix + ':' + each.name(), each.value());
            }
        }
    }

    /** Returns the attributes with legal, distinct names. The usual case allocates nothing. */
    private static List<Attribute> legal(List<Attribute> attributes) {
        boolean legal = attributes.size() <= MAX_PAIRWISE_ATTRIBUTES;
        for (int i = 0; legal && i < attributes.size(); i++) {
            Attribute each = attributes.get(i);
            legal = !isDeclaration(each)
                    && XmlNames.legal(each.name()).equals(each.name())
                    && isLegal(each.namespace());
            for (int j = 0; legal && j < i; j++) {
                legal = !attributes.get(j).name().equals(each.name());
            }
        }
        if (legal) {
            return attributes;
        }
        Map<List<String>, Attribute> distinct = new LinkedHashMap<>();
        for (Attribute each : attributes) {
            if (!isDeclaration(each)) {
                String namespace = legalText(each.namespace());
                String name = XmlNames.legal(each.name());
                distinct.putIfAbsent(List.of(namespace, name), new Attribute(namespace, name, each.value()));
            }
        }
        return List.copyOf(distinct.values());
    }

    private static boolean isDeclaration(Attribute attribute) {
        return attribute.namespace().isEmpty()
                ? attribute.name().equals("xmlns")
                : attribute.namespace().equals(Namespaces.XMLNS);
    }

    /** Returns whether XML can represent every character of the text (XML 1.0 2.2). */
    public static boolean isLegal(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (!isLegal(text, i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isLegal(String text, int at) {
        char c = text.charAt(at);
        if (Character.isHighSurrogate(c)) {
            return at + 1 < text.length() && Character.isLowSurrogate(text.charAt(at + 1));
        }
        if (Character.isLowSurrogate(c)) {
            return at > 0 && Character.isHighSurrogate(text.charAt(at - 1));
        }
        return c < ' ' ? c == '\t' || c == '\n' || c == '\r' : c < 0xFFFE;
    }

    private static String legalText(String text) {
        StringBuilder out = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            out.append(isLegal(text, i) ? text.charAt(i) : REPLACEMENT.charAt(0));
        }
        return out.toString();
    }

    /** Returns one attribute with a leading space, for a start tag that cannot be built as an {@link Element}. */
    public static String attribute(String name, String value) {
        StringBuilder out = new StringBuilder();
        attribute(out, XmlNames.legal(name), value);
        return out.toString();
    }

    /** Returns the value escaped for use as text or between double quotes. */
    public static String doubleQuotable(String value) {
        StringBuilder out = new StringBuilder(value.length());
        escape(out, value, false);
        return out.toString().replace("\"", "&quot;");
    }

    /** Appends one attribute with a leading space. The caller guarantees that the name is legal. */
    static void attribute(StringBuilder out, String name, String value) {
        out.append(' ').append(name).append("='");
        escape(out, value, true);
        out.append('\'');
    }

    static void escape(StringBuilder out, String value, boolean attribute) {
        int from = 0;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c > '>' && c < Character.MIN_SURROGATE) {
                continue;
            }
            String escaped =
                    c < Character.MIN_SURROGATE ? escaped(c, attribute) : isLegal(value, i) ? null : REPLACEMENT;
            if (escaped != null) {
                out.append(value, from, i).append(escaped);
                from = i + 1;
            }
        }
        if (from == 0) {
            out.append(value); // Appending a whole string is faster than appending a range.
        } else {
            out.append(value, from, value.length());
        }
    }

    /** Returns the escaped form of a character below the surrogate range, or null if it needs no escaping. */
    static @Nullable String escaped(char c, boolean attribute) {
        return switch (c) {
            case '<' -> "&lt;";
            case '>' -> "&gt;";
            case '&' -> "&amp;";
            case '\'' -> attribute ? "&apos;" : null;
            case '\r' -> "&#13;";
            case '\n' -> attribute ? "&#10;" : null;
            case '\t' -> attribute ? "&#9;" : null;
            default -> c < ' ' ? REPLACEMENT : null;
        };
    }
}
