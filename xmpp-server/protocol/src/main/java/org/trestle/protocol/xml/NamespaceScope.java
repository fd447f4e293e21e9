package org.trestle.protocol.xml;

import org.jspecify.annotations.Nullable;

/**
 * Namespace declarations in scope, innermost first (Namespaces in XML 1.0, 6).
 *
 * @param prefix empty for the default namespace
 */
record NamespaceScope(
        String prefix, String namespace, @Nullable NamespaceScope outer) {

    static NamespaceScope root(String defaultNamespace) {
        return new NamespaceScope("", defaultNamespace, new NamespaceScope("xml", Namespaces.XML, null));
    }

    /** Returns the namespace that a prefix is bound to, or null if it is unbound. */
    @Nullable
    String of(String prefix) {
        for (NamespaceScope scope = this; scope != null; scope = scope.outer) {
            if (scope.prefix.equals(prefix)) {
                return scope.namespace;
            }
        }
        return null;
    }

    /** Returns the namespace of an element with this qualified name. */
    String ofElement(String name) {
        int colon = name.indexOf(':');
        return bound(colon < 0 ? "" : name.substring(0, colon));
    }

    /** Returns the namespace of an attribute with this qualified name, which is empty if it has no prefix. */
    String ofAttribute(String name) {
        int colon = name.indexOf(':');
        return colon < 0 ? "" : bound(name.substring(0, colon));
    }

    private String bound(String prefix) {
        String namespace = of(prefix);
        if (namespace == null) {
            throw new IllegalArgumentException("the prefix '" + prefix + "' is not declared");
        }
        return namespace;
    }
}
