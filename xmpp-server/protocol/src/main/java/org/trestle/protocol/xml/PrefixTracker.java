package org.trestle.protocol.xml;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the namespace declarations in scope (Namespaces in XML 1.0). Those of the stream header are stored as strings.
 * Those inside a first-level element are stored as positions relative to its start, so that most stanzas cause no
 * allocation.
 */
final class PrefixTracker {
    /**
     * A namespace declaration on the stream header or on a first-level element's start tag, which that element's
     * children inherit.
     */
    record Declaration(byte[] prefix, String namespace) {}

    private static final byte[] XML = {'x', 'm', 'l'};
    private static final byte[] XMLNS = {'x', 'm', 'l', 'n', 's'};
    private static final int FIELDS = 5;

    private XmlLimits limits;
    private final List<Declaration> header = new ArrayList<>(2);
    private String headerDefault = "";

    /** Five values per declaration: prefix start, prefix end, value start, value end and nesting level. */
    private int[] inner = new int[4 * FIELDS];

    private int size;
    /**
     * The number of namespace declarations in the start tag of the first-level element. They are the first entries of
     * {@code inner}.
     */
    private int outside;

    private @Nullable List<Declaration> needed;
    private boolean declaresContentNamespace;

    PrefixTracker(XmlLimits limits) {
        this.limits = limits;
    }

    void withLimits(XmlLimits limits) {
        this.limits = limits;
    }

    /**
     * Records the declarations of a tag. Level 0 is the first-level element, and a negative level is the stream header.
     */
    void declare(RawTag tag, byte[] in, int base, int level) {
        for (int i = 0; i < tag.attributes; i++) {
            if (tag.isDeclaration(i)) {
                requireLegal(tag, in, i);
                if (size + header.size() == limits.maxNamespaces()) {
                    throw XmlViolationException.limit(
                            "more than " + limits.maxNamespaces() + " namespace declarations in scope");
                }
                if (level < 0) {
                    declareForStream(tag, in, i);
                } else {
                    push(tag, base, i, level);
                    declaresContentNamespace |= level > 0 && ContentNamespace.isDeclaredBy(tag, in, i);
                }
            }
        }
        if (level == 0) {
            outside = size;
        }
    }

    private void declareForStream(RawTag tag, byte[] in, int i) {
        if (tag.colons[i] < 0) {
            headerDefault = tag.value(i);
        } else {
            header.add(new Declaration(Arrays.copyOfRange(in, tag.colons[i] + 1, tag.nameEnds[i]), tag.value(i)));
        }
    }

    private void push(RawTag tag, int base, int i, int level) {
        int at = size * FIELDS;
        if (at == inner.length) {
            inner = Arrays.copyOf(inner, inner.length * 2);
        }
        inner[at] = (tag.colons[i] < 0 ? tag.nameEnds[i] : tag.colons[i] + 1) - base;
        inner[at + 1] = tag.nameEnds[i] - base;
        inner[at + 2] = tag.values[i] - base;
        inner[at + 3] = tag.valueEnds[i] - base;
        inner[at + 4] = level;
        size++;
    }

    /**
     * Rejects a declaration that section 3 of Namespaces in XML 1.0 forbids. Also rejects an overlong namespace,
     * because a namespace may be copied wherever its prefix is used.
     */
    private void requireLegal(RawTag tag, byte[] in, int i) {
        int colon = tag.colons[i];
        boolean xml = colon >= 0 && equal(in, colon + 1, tag.nameEnds[i], XML);
        boolean xmlns = colon >= 0 && equal(in, colon + 1, tag.nameEnds[i], XMLNS);
        boolean none = colon >= 0 && tag.values[i] == tag.valueEnds[i];
        int length = tag.valueEnds[i] - tag.values[i];
        if (length > limits.maxNameBytes()) {
            throw XmlViolationException.limit("a namespace of more than " + limits.maxNameBytes() + " bytes");
        }
        // The value is decoded only in the rare case that it could be a reserved namespace.
        String value = length >= Namespaces.XMLNS.length() && in[tag.values[i]] == 'h' ? tag.value(i) : "";
        if (xmlns || none || xml != value.equals(Namespaces.XML) || value.equals(Namespaces.XMLNS)) {
            throw bad("a namespace declaration that is not allowed");
        }
    }

    /** Removes the declarations that were made at this level or deeper. */
    void leave(int level) {
        while (size > 0 && inner[size * FIELDS - 1] >= level) {
            size--;
        }
    }

    /** Removes all declarations except those of the stream header. */
    void leaveChild() {
        size = 0;
        outside = 0;
        needed = null;
        declaresContentNamespace = false;
    }

    /** Returns whether a descendant of the current first-level element declares a content namespace, or inherits a prefix for one. */
    boolean declaresContentNamespace() {
        return declaresContentNamespace;
    }

    /**
     * Returns the inherited prefix declarations that the children of the current first-level element use. A declaration
     * is inherited if it is in that element's start tag or in the stream header. The list is usually empty.
     */
    List<Declaration> needed() {
        return needed == null ? List.of() : needed;
    }

    /** Checks that all prefixes of a tag are declared, and that its attributes have distinct expanded names. */
    void check(RawTag tag, byte[] in, int base, boolean inContent) {
        if (tag.colon >= 0) {
            check(in, base, tag.nameFrom, tag.colon, inContent);
        }
        int prefixed = 0;
        for (int i = 0; i < tag.attributes; i++) {
            if (tag.colons[i] >= 0 && !tag.isDeclaration(i)) {
                check(in, base, tag.names[i], tag.colons[i], inContent);
                prefixed++;
            }
        }
        if (prefixed > 1) {
            requireDifferent(tag, in, base);
        }
    }

    private void check(byte[] in, int base, int from, int to, boolean inContent) {
        if (equal(in, from, to, XML)) {
            return;
        }
        int found = equal(in, from, to, XMLNS) ? -1 : find(in, base, from, to);
        if (found < 0) {
            throw bad("a prefix that is not declared");
        }
        if (inContent && found < outside + header.size()) {
            need(Arrays.copyOfRange(in, from, to), namespace(in, base, found));
        }
    }

    /**
     * Rejects a tag with two attributes that have the same namespace and local name. Comparing their qualified names is
     * not enough, because two prefixes may be bound to the same namespace.
     */
    private void requireDifferent(RawTag tag, byte[] in, int base) {
        Set<Attribute> names = new HashSet<>();
        for (int i = 0; i < tag.attributes; i++) {
            if (tag.colons[i] >= 0 && !tag.isDeclaration(i)) {
                String namespace = namespace(in, base, tag.names[i], tag.colons[i]);
                if (!names.add(new Attribute(namespace, tag.local(i), ""))) {
                    throw XmlViolationException.notWellFormed("duplicate attribute");
                }
            }
        }
    }

    private void need(byte[] prefix, String namespace) {
        List<Declaration> known = needed == null ? new ArrayList<>(2) : needed;
        for (Declaration each : known) {
            if (Arrays.equals(each.prefix, prefix)) {
                return;
            }
        }
        known.add(new Declaration(prefix, namespace));
        needed = known;
        declaresContentNamespace |= ContentNamespace.is(namespace);
    }

    /** Returns the namespace of a validated prefix. An empty prefix selects the default namespace. */
    String namespace(byte[] in, int base, int from, int to) {
        if (equal(in, from, to, XML)) {
            return Namespaces.XML;
        }
        int found = find(in, base, from, to);
        return found < 0 ? headerDefault : namespace(in, base, found);
    }

    private String namespace(byte[] in, int base, int found) {
        if (found < header.size()) {
            return header.get(found).namespace;
        }
        int at = (found - header.size()) * FIELDS;
        return InternedXmlNames.text(in, base + inner[at + 2], base + inner[at + 3]);
    }

    /**
     * Returns the index of the innermost declaration of a prefix, or a negative number. The header's declarations have
     * the lowest indexes.
     */
    private int find(byte[] in, int base, int from, int to) {
        for (int i = size - 1; i >= 0; i--) {
            int at = i * FIELDS;
            if (Arrays.equals(in, from, to, in, base + inner[at], base + inner[at + 1])) {
                return header.size() + i;
            }
        }
        for (int i = header.size() - 1; i >= 0; i--) {
            byte[] prefix = header.get(i).prefix;
            if (equal(in, from, to, prefix)) {
                return i;
            }
        }
        return -1;
    }

    private static boolean equal(byte[] in, int from, int to, byte[] name) {
        return Arrays.equals(in, from, to, name, 0, name.length);
    }

    private static XmlViolationException bad(String text) {
        return new XmlViolationException(Token.Rule.BAD_NAMESPACE_PREFIX, text);
    }
}
