package org.trestle.base.error;

import java.util.Locale;

/** The category of a failed command. Programs act on the category; people read the message. */
public enum ErrorCategory {
    /** The request itself is invalid. */
    INVALID,
    /** The caller lacks permission. */
    FORBIDDEN,
    /** The target does not exist. */
    MISSING,
    /** The request conflicts with existing data or with the server's state. */
    CONFLICT,
    /** The failure is temporary, so a retry may succeed. */
    BUSY;

    /** Returns the value of the field {@code code} in a JSON result, which never changes. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }
}
