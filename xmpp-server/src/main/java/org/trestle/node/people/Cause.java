package org.trestle.node.people;

import org.jspecify.annotations.Nullable;

/**
 * Why a login was refused, and of what kind it was.
 *
 * @param word such as {@code wrong-password}
 * @param component whether it came to the port of components; null from a node of a version that does not tell
 */
public record Cause(String word, @Nullable Boolean component) {

    public boolean isOfComponent() {
        return Boolean.TRUE.equals(component);
    }
}
