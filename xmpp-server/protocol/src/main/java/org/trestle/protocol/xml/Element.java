package org.trestle.protocol.xml;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable XML element with its descendants. Prefixes have been resolved to namespaces.
 *
 * @param namespace the namespace, or empty if there is none
 * @param name the local name
 * @param attributes the attributes in document order, with distinct names
 * @param content the child elements and text nodes in document order; text nodes are never adjacent or empty
 */
public record Element(String namespace, String name, List<Attribute> attributes, List<ElementContent> content)
        implements ElementContent {

    public Element {
        attributes = List.copyOf(attributes);
        content = List.copyOf(content);
    }

    /** Starts building an element. */
    public static Builder of(String name, String namespace) {
        return new Builder(name, namespace);
    }

    /**
     * Parses a single element.
     *
     * @throws IllegalArgumentException if the text is not exactly one well-formed element in the XML subset of XMPP
     */
    public static Element parse(String text) {
        return ElementReader.tokenize(text).element();
    }

    /** Throws what {@link #parse} would throw, without building the element. */
    public static void requireParsable(String text) {
        ElementReader.tokenize(text);
    }

    /** Whether this element has the given name and namespace. */
    public boolean is(String name, String namespace) {
        return this.name.equals(name) && this.namespace.equals(namespace);
    }

    /** Returns the value of the unprefixed attribute with this name, or null. */
    public @Nullable String attribute(String name) {
        return attribute(name, "");
    }

    public @Nullable String attribute(String name, String namespace) {
        for (Attribute attribute : attributes) {
            if (attribute.name().equals(name) && attribute.namespace().equals(namespace)) {
                return attribute.value();
            }
        }
        return null;
    }

    /** Returns the child elements in document order. */
    public List<Element> children() {
        if (content.isEmpty()) {
            return List.of();
        }
        List<Element> children = new ArrayList<>(content.size());
        for (ElementContent node : content) {
            if (node instanceof Element child) {
                children.add(child);
            }
        }
        return children;
    }

    /** Returns the first child element, or null. */
    public @Nullable Element firstChild() {
        for (ElementContent node : content) {
            if (node instanceof Element child) {
                return child;
            }
        }
        return null;
    }

    /** Returns the first child element with this name and namespace, or null. */
    public @Nullable Element child(String name, String namespace) {
        for (ElementContent node : content) {
            if (node instanceof Element child && child.is(name, namespace)) {
                return child;
            }
        }
        return null;
    }

    /** Returns the child elements with this name and namespace. */
    public List<Element> children(String name, String namespace) {
        return children().stream().filter(child -> child.is(name, namespace)).toList();
    }

    /** Returns the concatenated text children, or an empty string if there are none. */
    public String text() {
        StringBuilder text = new StringBuilder();
        for (ElementContent node : content) {
            if (node instanceof Text part) {
                text.append(part.value());
            }
        }
        return text.toString();
    }

    /** Serializes this element with all necessary namespace declarations. */
    @Override
    public String toString() {
        return XmlWriter.text(this, "");
    }

    /** Collects the parts of an element. Not thread-safe. */
    public static final class Builder {
        private final String name;
        private final String namespace;
        private final List<Attribute> attributes = new ArrayList<>(4);
        private final List<ElementContent> content = new ArrayList<>(4);

        private Builder(String name, String namespace) {
            this.name = name;
            this.namespace = namespace;
        }

        /** Adds an attribute without a prefix; null adds nothing. */
        public Builder attribute(String name, @Nullable String value) {
            return value == null ? this : attribute(new Attribute(name, value));
        }

        public Builder attribute(Attribute attribute) {
            attributes.add(attribute);
            return this;
        }

        /** Adds an element; null adds nothing. */
        public Builder child(@Nullable Element child) {
            if (child != null) {
                content.add(child);
            }
            return this;
        }

        /** Adds an empty child in this element's namespace. */
        public Builder child(String name) {
            return child(Element.of(name, namespace).build());
        }

        /** Adds a child in this element's namespace that contains only text. */
        public Builder child(String name, String text) {
            return child(Element.of(name, namespace).text(text).build());
        }

        public Builder text(String text) {
            if (text.isEmpty()) {
                return this;
            }
            int last = content.size() - 1;
            if (last >= 0 && content.get(last) instanceof Text before) {
                content.set(last, new Text(before.value() + text));
            } else {
                content.add(new Text(text));
            }
            return this;
        }

        public Element build() {
            return new Element(namespace, name, attributes, content);
        }
    }
}
