package org.trestle.operations.sessions;

import org.jspecify.annotations.Nullable;

/**
 * The cause and kind of a refused login.
 *
 * @param code the cause, such as {@code wrong-password}
 * @param component whether the login was on the component port; null if an older node did not report this
 */
public record LoginRefusalCause(String code, @Nullable Boolean component) {

    public boolean isOfComponent() {
        return Boolean.TRUE.equals(component);
    }
}
