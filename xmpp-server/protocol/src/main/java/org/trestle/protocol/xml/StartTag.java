package org.trestle.protocol.xml;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The start tag of a stream or of a first-level element.
 *
 * @param namespace the namespace of the element, or empty if there is none
 * @param defaultNamespace the default namespace that its children inherit
 */
public record StartTag(String namespace, String name, List<Attribute> attributes, String defaultNamespace) {

    public boolean is(String name, String namespace) {
        return this.name.equals(name) && this.namespace.equals(namespace);
    }

    /** Returns the value of the unprefixed attribute with this name, or null. */
    public @Nullable String attribute(String name) {
        return attribute(name, "");
    }

    /** Returns the value of {@code xml:lang}, or null. */
    public @Nullable String lang() {
        return attribute("lang", Namespaces.XML);
    }

    private @Nullable String attribute(String name, String namespace) {
        for (int i = 0; i < attributes.size(); i++) {
            Attribute attribute = attributes.get(i);
            if (attribute.name().equals(name) && attribute.namespace().equals(namespace)) {
                return attribute.value();
            }
        }
        return null;
    }
}
